using Actors.Membership;
using Actors.Replication;

namespace Actors.Swarms;

/// <summary>What one actor of a replica has been told and has written, from its start to its end.</summary>
internal sealed class ReplicaRun(Life life, LogOnDisk disk)
{
    private readonly List<(Epoch Epoch, TimeSpan At)> _learned = [];

    public Life Life => life;

    public NodeId Node => life.Node.Id;

    public LogOnDisk Disk => disk;

    /// <summary>The time on the node's own clock.</summary>
    public TimeSpan Now => life.Node.Clock.Elapsed;

    public ReplicaRole Role { get; private set; }

    /// <summary>The epoch in which it took its role.</summary>
    public Epoch Epoch { get; private set; }

    /// <summary>The highest epoch that it has seen as a member or learner.</summary>
    public Epoch Seen { get; private set; }

    /// <summary>The highest epoch that it has promised, with the writes that have not reached the disk yet.</summary>
    public Epoch Promised { get; set; } = disk.Promised;

    /// <summary>The last index of its log, with the writes that have not reached the disk yet.</summary>
    public long End { get; set; } = disk.DurableEnd;

    /// <summary>When it last sent its view to others, or took its role.</summary>
    public TimeSpan ToldAt { get; set; }

    /// <summary>When it last invited the nodes outside its view.</summary>
    public TimeSpan InvitedAt { get; set; }

    /// <summary>True when another node has answered its probe.</summary>
    public bool IsProbed { get; set; }

    /// <summary>The sequence numbers of the waiting clients that it has named to a successor, by the index of their entry.</summary>
    public Dictionary<long, long> Waiting { get; } = [];

    /// <summary>True when it has the role of a member in an active view.</summary>
    public bool HasServingRole
        => Role is ReplicaRole.Head or ReplicaRole.Middle or ReplicaRole.Tail or ReplicaRole.Primary or ReplicaRole.Backup;

    public void Play(Standing standing)
    {
        (Role, Epoch, ToldAt) = (standing.Role, standing.Epoch, Now);
        if (Role is ReplicaRole.Joining)
            Seen = default;     // it promises nothing until it has an id again
        if (Role is ReplicaRole.Joining or ReplicaRole.Learner)
            Waiting.Clear();
        See(Epoch);
    }

    public void NoteWaiting(Append sent)
    {
        foreach (var (entry, caller) in sent.Entries.Zip(sent.Callers).Where(pair => !pair.Second.IsNone))
            Waiting[entry.Index] = caller.Sequence;
    }

    public void See(Epoch epoch)
    {
        if (epoch <= Seen || Role is ReplicaRole.Joining)
            return;
        Seen = epoch;
        _learned.Add((epoch, Now));
    }

    /// <summary>For how long it has known that <paramref name="epoch"/> or a later one exists, by its own clock.</summary>
    public TimeSpan KnowsFor(Epoch epoch) => Now - _learned.First(learned => learned.Epoch >= epoch).At;
}
