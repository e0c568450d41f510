using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;

namespace Actors.Swarms;

/// <summary>Writes chains of new keys across groups and shards. Each write begins after the one before was answered.</summary>
internal sealed class CauseChains(Simulation simulation, IReadOnlyList<string> parts)
{
    private readonly SeededRandom _random = simulation.RandomFor("chains");
    private readonly List<Link> _links = [];

    /// <summary>The number of answers so far. It is the clock of the checks.</summary>
    public int Answers { get; private set; }

    public static KeyValueClient KeysOf(ClusterNode node, string part) =>
        new(node.Replication.FindKeyspace(part)?.Keys ?? node.ClientOf(new GroupId(part)));

    /// <summary>A chain ends early at a write that fails.</summary>
    public async Task WriteAsync(ClusterNode node, int length)
    {
        for (var i = 0; i < length; i++)
        {
            var link = new Link(parts[_random.Next(parts.Count)], $"k{_links.Count:d5}", Answers);
            _links.Add(link);
            if (await KeysOf(node, link.Part).TryPutAsync(link.Key, "").ConfigureAwait(false) is not { Outcome: Outcome.Ok })
                return;
            link.Answer = ++Answers;
            link.AnsweredAt = simulation.Now;
        }
    }

    /// <summary>With each write, a backup must hold all that were answered before that one began.</summary>
    /// <param name="begun"><see cref="Answers"/> when the backup began.</param>
    public void RequireOneMoment(string backup, int begun, IEnumerable<(string Part, string Key)> entries)
    {
        var saved = new HashSet<(string, string)>();
        foreach (var twice in entries.Where(entry => !saved.Add(entry)))
            simulation.Fail("A Backup Has Each Key Once", $"{backup} has {twice} twice");
        var links = _links.ToLookup(link => saved.Contains((link.Part, link.Key)));
        var first = links[false].MinBy(link => link.Answer);
        if (first?.Answer <= begun)
            simulation.Fail("A Backup Has All Earlier Writes", $"{backup} began after {begun} answers, and lacks {first}");
        if (links[true].LastOrDefault() is { } last && first?.Answer <= last.Begun)
            simulation.Fail("A Backup Is One Moment", $"{backup} has {last}, and lacks {first}");
    }

    /// <summary>When the first write was answered that a backup lacks. Null when it has all.</summary>
    public TimeSpan? FirstMissing(IEnumerable<(string Part, string Key)> entries) =>
        _links.ExceptBy(entries, link => (link.Part, link.Key)).Min(link => link.AnsweredAt);

    private sealed record Link(string Part, string Key, int Begun)
    {
        public int Answer { get; set; } = int.MaxValue;

        public TimeSpan? AnsweredAt { get; set; }
    }
}
