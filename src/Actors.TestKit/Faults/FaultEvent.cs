using System.Globalization;
using Actors.Membership;

namespace Actors.TestKit;

/// <summary>The kinds of faults. Each fault ends after its duration.</summary>
public enum FaultKind
{
    /// <summary>The node crashes, and starts again at the end.</summary>
    Crash,

    /// <summary>The process stops; its clock goes on.</summary>
    Pause,

    /// <summary>The machine is suspended; its clock stands still.</summary>
    Suspend,

    /// <summary>The node gets no messages, and nobody gets messages from it.</summary>
    Isolate,

    /// <summary>The targets are separated from all other nodes.</summary>
    Partition,

    /// <summary>Messages from the first target to the second are lost.</summary>
    CutOneWay,

    /// <summary>Each target gets messages only from its neighbours in the list.</summary>
    Ring,

    /// <summary>Messages from the first target to the second wait until the end.</summary>
    Clog,

    /// <summary>Syncs of the node take until the end of the fault or longer.</summary>
    DiskStall,

    /// <summary>Each sync of the node takes <see cref="FaultEvent.Amount"/> seconds.</summary>
    SlowDisk,

    /// <summary>The node's next sync fails.</summary>
    SyncFailure,

    /// <summary>The node's writes fail.</summary>
    DiskFull,

    /// <summary>A bit of the node's log flips.</summary>
    BitRot,

    /// <summary>The node crashes, and starts again with an empty disk at the end.</summary>
    Wipe,

    /// <summary>The node's clock runs at the rate <see cref="FaultEvent.Amount"/>.</summary>
    ClockDrift,

    /// <summary>The node's wall clock is wrong by <see cref="FaultEvent.Amount"/> seconds.</summary>
    ClockJump,

    /// <summary>The first target is told that the second is suspected, whatever the truth.</summary>
    FalseSuspicion,

    /// <summary>The first target, the primary, is asked to hand its role over to the second target, or to a node of its choice. This kind and those below need a run that supports them.</summary>
    HandOver,

    /// <summary>An operator removes the target from its group, and adds it again at the end.</summary>
    Removal,

    /// <summary>An operator restarts all nodes of the group, one after the other. The target has no meaning.</summary>
    RollingRestart,

    /// <summary>An operator makes the target write a backup.</summary>
    Backup,

    /// <summary>The machine loses its power. Unlike a killed process, it loses unsynced writes, and resets no connection.</summary>
    PowerLoss,

    /// <summary>The process is asked to stop, and starts again at the end.</summary>
    GracefulShutdown,

    /// <summary>The thread pool of the process takes no work. Its other threads continue.</summary>
    BlockedPool,
}

/// <summary>An event in a run that a fault waits for. The run reports it with <see cref="Simulation.Moment"/>.</summary>
/// <param name="Name">The name of the event, such as "vote".</param>
/// <param name="Later">How long after the event the fault begins or ends.</param>
public sealed record FaultMoment(string Name, TimeSpan Later)
{
    /// <summary>A part of a line for a person.</summary>
    public override string ToString() => Later == TimeSpan.Zero ? Name : string.Create(CultureInfo.InvariantCulture, $"{Name} + {Later.TotalSeconds:F3} s");
}

/// <summary>One planned fault.</summary>
/// <param name="At">When the fault begins, from the start of the plan. See <see cref="Upon"/>.</param>
/// <param name="Kind">The kind of fault.</param>
/// <param name="Targets">The nodes that it hits, see <see cref="FaultKind"/>. The default <see cref="NodeId"/> stands for the present primary, or for the node of the event in <see cref="Upon"/>.</param>
/// <param name="Duration">How long the fault lasts, unless <see cref="Until"/> ends it.</param>
/// <param name="Amount">An amount, if the kind needs one. Otherwise 0.</param>
public sealed record FaultEvent(TimeSpan At, FaultKind Kind, IReadOnlyList<NodeId> Targets, TimeSpan Duration, double Amount = 0)
{
    /// <summary>The fault begins at the first such event after <see cref="At"/>. Null (default): it does not wait.</summary>
    public FaultMoment? Upon { get; init; }

    /// <summary>The fault ends when such an event happens on another node than the default target. Null (default): it ends after its duration.</summary>
    public FaultMoment? Until { get; init; }

    /// <summary>One line for a person.</summary>
    public override string ToString()
    {
        var targets = string.Join(',', Targets.Select(target => !target.IsNone ? target.Value : Upon is null ? "the leader" : "that node"));
        var upon = Upon is null ? "" : $"upon a {Upon}: ";
        var amount = Amount == 0 ? "" : $" by {Amount.ToString("G4", CultureInfo.InvariantCulture)}";
        var until = Until is null ? "" : $" or until another's {Until}";
        return string.Create(CultureInfo.InvariantCulture, $"{At.TotalSeconds,9:F3} s  {upon}{Kind} {targets}{amount} for {Duration.TotalSeconds:F3} s{until}");
    }
}
