using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Storage.Disk;

/// <summary>The purges of prefixes and tags that still hold for responses on the disk. The check of a response does not get slower with their number.</summary>
internal sealed class WidePurges
{
    private readonly Dictionary<(string Prefix, string? Tag), long> _latest = [];
    private readonly HashSet<(PurgeKind Kind, int Length)> _prefixes = [];

    public int Count { get; private set; }

    /// <summary>The prefix that covers the other spellings of a URL and its parts, which the index cannot find.</summary>
    public static PurgeTarget Around(CacheKey key) => new(PurgeKind.Prefix, key.OfParts().Url);

    /// <summary>Purges are added in the order of their sequence numbers.</summary>
    public void Add(Purge purge)
    {
        Count++;
        _latest[(purge.Target.Prefix, purge.Target.Tag)] = purge.Sequence;
        _prefixes.Add((purge.Target.Kind, purge.Target.Prefix.Length));
    }

    public void Remove(Purge purge)
    {
        Count--;
        var target = (purge.Target.Prefix, purge.Target.Tag);
        if (_latest.GetValueOrDefault(target) == purge.Sequence)
            _latest.Remove(target);
    }

    /// <summary>A purge after <paramref name="sequence"/> names the response.</summary>
    public bool Cover(CacheKey key, IHeaderDictionary response, long sequence)
    {
        var name = Around(key).Prefix;
        return _prefixes.Any(prefix => prefix.Length <= name.Length && (prefix.Kind is PurgeKind.Tag
            ? PurgeTarget.TagsOf(response).Any(tag => IsPurged(prefix.Length, tag))
            : IsPurged(prefix.Length, null)));

        bool IsPurged(int length, string? tag) => _latest.GetValueOrDefault((name[..length], tag)) > sequence;
    }
}
