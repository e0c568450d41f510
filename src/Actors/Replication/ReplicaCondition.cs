namespace Actors.Replication;

/// <summary>What is unusual about a replica. Code decides by these flags. <see cref="ReplicaStatus.Condition"/> is for people.</summary>
/// <remarks>The numbers are sent to other nodes, so they never change.</remarks>
[Flags]
internal enum ReplicaCondition
{
    None = 0,

    /// <summary>The disk of the node takes no writes.</summary>
    DiskStuck = 1,

    /// <summary>The group holds only a part of a backup.</summary>
    Restoring = 2,

    /// <summary>The cluster waits for the backup of <c>actors.restore-from</c>.</summary>
    AwaitsRestore = 4,

    /// <summary>A shard waits until the map confirms its range. It is not set before a restore has ended.</summary>
    RangeInDoubt = 8,

    /// <summary>A change of the protocol waits for the directory.</summary>
    ChangeWaits = 16,

    /// <summary>The replica has put entries aside after an accepted loss. It still serves.</summary>
    EntriesAside = 32,

    /// <summary>The protocol waits for a member, or for an operator's decision.</summary>
    WritesWait = 64,

    /// <summary>With any of these, the group takes no writes.</summary>
    Blocking = Restoring | AwaitsRestore | RangeInDoubt | ChangeWaits | WritesWait,

    /// <summary>A call of the state machine does not return.</summary>
    CallHangs = 256,

    /// <summary>The state machine ends each run of the replica at the same entry.</summary>
    EntryFails = 512,

    /// <summary>With any of these, the replica still has its data, and needs corrected code.</summary>
    MachineFault = CallHangs | EntryFails,

    /// <summary>A write of the replica has hung for so long that its group does not count on it.</summary>
    DiskStalls = 1024,

    /// <summary>The volume of the node has only its reserve left.</summary>
    DiskFull = 2048,

    /// <summary>A file of the node is damaged. The replica may still serve.</summary>
    DiskDamaged = 4096,

    /// <summary>The disk of the node is far slower than it used to be.</summary>
    DiskSlow = 8192,

    /// <summary>The leader refuses writes that add data, because members lack space.</summary>
    RefusesData = 16384,

    /// <summary>The replica has its data, and starts when the <see cref="ContractGate"/> opens.</summary>
    AwaitsContracts = 32768,
}
