using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Storage.Disk;

/// <summary>The purges of prefixes and tags that still hold for responses on the disk. The check of a response does not get slower with their number.</summary>
internal sealed class WidePurges
{
    private readonly Dictionary<PurgeTarget, long> _latest = [];
    private readonly HashSet<(PurgeKind Kind, int Length)> _prefixes = [];

    public int Count { get; private set; }

    /// <summary>Purges are added in the order of their sequence numbers.</summary>
    public void Add(Purge purge)
    {
        Count++;
        _latest[purge.Target] = purge.Sequence;
        _prefixes.Add((purge.Target.Kind, purge.Target.Prefix.Length));
    }

    public void Remove(Purge purge)
    {
        Count--;
        if (_latest.GetValueOrDefault(purge.Target) == purge.Sequence)
            _latest.Remove(purge.Target);
    }

    /// <summary>A purge after <paramref name="sequence"/> names the response.</summary>
    public bool Cover(CacheKey key, IHeaderDictionary response, long sequence) => _prefixes
        .Where(prefix => prefix.Length <= key.Url.Length)
        .SelectMany(prefix => prefix.Kind is PurgeKind.Tag
            ? PurgeTarget.TagsOf(response).Select(tag => PurgeTarget.OfTag(key.Url[..prefix.Length], tag))
            : [new PurgeTarget(PurgeKind.Prefix, key.Url[..prefix.Length])])
        .Any(target => _latest.GetValueOrDefault(target) > sequence);
}
