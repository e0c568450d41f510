using Actors.Membership;

namespace Actors.Sharding;

/// <summary>The size and load of a shard.</summary>
/// <param name="Group">Its group.</param>
/// <param name="Home">See <see cref="Shard.Home"/>.</param>
/// <param name="Bytes">About how many bytes its state takes.</param>
/// <param name="EntriesPerSecond">How many log entries it commits.</param>
internal sealed record ShardSize(GroupId Group, string Home, long Bytes, double EntriesPerSecond)
{
    /// <summary>See <see cref="PlaceRange.Width"/>; 0 in a sorted keyspace.</summary>
    public UInt128 Width { get; init; }

    /// <summary>True when the shard cannot take part in a hand-over now. The others do not wait for it.</summary>
    public bool IsBlocked { get; init; }
}

/// <summary>How the range of a shard should change.</summary>
internal enum Reshaping
{
    /// <summary>The shard is large, so each part gets half of its data.</summary>
    SplitData,

    /// <summary>The shard is busy, so each part gets half of its writes.</summary>
    SplitWrites,

    /// <summary>A node has no shard to lead, so each part gets half of the places.</summary>
    SplitForNode,

    /// <summary>The shard and the shard before it are small and idle.</summary>
    Merge,
}

/// <summary>Decides which shard should be split because it is large or busy, or merged because it and its neighbour have stayed small.</summary>
/// <remarks>A merge needs two idle shards that are much smaller than a half after a split. So the shards do not change to and fro.</remarks>
/// <param name="settings">The limits. A keyspace is not merged below the shards with which it began.</param>
internal sealed class ShardSizes(KeyspaceSettings settings)
{
    private const double MostWhenIdle = 1;      // entries per second
    private const double MostOfEvenShare = 1.25;

    private readonly Dictionary<(GroupId, Reshaping), TimeSpan> _due = [];      // the steps that the last look asked for, and when each may begin

    /// <summary>The settings with the present nodes.</summary>
    public KeyspaceSettings Settings { get; set; } = settings;

    /// <summary>The number of shards with which a home began. The default of the settings may be another one by now.</summary>
    public int Founded { get; set; } = settings.Shards / Math.Max(1, settings.Homes.Count);

    private ShardPace Pace => Settings.Pace;

    /// <summary>The next step; null when the shards should stay as they are.</summary>
    /// <param name="shards">All shards, in the order of their places.</param>
    /// <param name="now">A time that never goes back.</param>
    public (GroupId Group, Reshaping How)? Next(IReadOnlyList<ShardSize> shards, TimeSpan now)
    {
        var wanted = shards.GroupBy(shard => shard.Home).SelectMany(home => Wanted([.. home])).OrderBy(step => step.How).ToList();
        foreach (var step in _due.Keys.Except(wanted).ToList())
            _due.Remove(step);
        foreach (var step in wanted)
            _due.TryAdd(step, now + WaitBefore(step.How));
        return wanted.FindAll(step => _due[step] <= now) is [var next, ..] ? next : null;
    }

    /// <summary>Notes that a step was tried. After a success, the shard must be measured again. After a failure, other shards get their turn.</summary>
    public void PutOff((GroupId Group, Reshaping How) step, TimeSpan now) => _due[step] = now + Pace.RetryAfter;

    private TimeSpan WaitBefore(Reshaping how) =>
        how switch { Reshaping.SplitWrites => Pace.SplitAfter, Reshaping.Merge => Pace.MergeAfter, _ => TimeSpan.Zero };

    /// <summary>The steps that the present sizes and loads ask for, among the shards of one home.</summary>
    private IEnumerable<(GroupId Group, Reshaping How)> Wanted(List<ShardSize> shards)
    {
        var free = shards.FindAll(shard => !shard.IsBlocked);
        foreach (var shard in free.Where(shard => shard.Bytes > Settings.SplitAboveBytes).OrderByDescending(shard => shard.Bytes))
            yield return (shard.Group, Reshaping.SplitData);

        // A shard with more than a node's share overloads any node that leads it. The placement can spread smaller loads.
        var evenShare = shards.Sum(shard => shard.EntriesPerSecond) / Math.Max(1, Settings.NodesOf(shards[0].Home).Count);
        var most = Settings.SplitAboveWrites == 0 ? double.MaxValue : Math.Max(Settings.SplitAboveWrites, MostOfEvenShare * evenShare);
        foreach (var shard in free.Where(shard => shard.EntriesPerSecond > most).OrderByDescending(shard => shard.EntriesPerSecond))
            yield return (shard.Group, Reshaping.SplitWrites);

        var forNodes = Settings.GrowsWithNodes ? Settings.NodesOf(shards[0].Home).Count : 0;
        if (shards.Count < forNodes && free.Count > 0)
            yield return (free.MaxBy(shard => shard.Width)!.Group, Reshaping.SplitForNode);

        if (shards.Count <= Math.Max(forNodes, Founded))
            yield break;
        var neighbours = shards.Zip(shards.Skip(1)).Where(pair => !pair.First.IsBlocked && !pair.Second.IsBlocked);
        foreach (var (_, second) in neighbours.Where(AreSmall))
            yield return (second.Group, Reshaping.Merge);
    }

    private bool AreSmall((ShardSize First, ShardSize Second) pair)
        => pair.First.Bytes + pair.Second.Bytes < Settings.SplitAboveBytes / 4 && Math.Max(pair.First.EntriesPerSecond, pair.Second.EntriesPerSecond) < MostWhenIdle;
}
