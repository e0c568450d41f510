using Actors.Membership;
using Actors.Replication;
using Actors.Storage;

namespace Actors.Swarms;

/// <summary>The part of a group's log that a node's disk has. Entries up to the base were cut; their effect is in the state.</summary>
internal sealed class LogOnDisk(SimNode node, GroupKeys keys)
{
    /// <summary>The entry at <paramref name="index"/>. Null when the disk does not have it.</summary>
    public LogEntry? At(long index) => Decode(node.Disk.Get(Table.Log, keys.Entry(index)));

    /// <summary>The entry at <paramref name="index"/> that would remain after a crash at this instant.</summary>
    public LogEntry? DurableAt(long index) => Decode(node.Disk.GetDurable(Table.Log, keys.Entry(index)));

    /// <summary>The last entry that the disk has. There must be one.</summary>
    public LogEntry Last => LogEntry.FromFrame(node.Disk.Scan(Table.Log, keys.Entry(0), keys.Entry(long.MaxValue)).Last().Value);

    /// <summary>True when the entry, or the state that includes it, would remain after a crash at this instant.</summary>
    public bool HoldsDurably(long index) => DurableAt(index) is not null || DurableBase.Position.Index >= index;

    /// <summary>The hash at <paramref name="index"/> after a crash at this instant. Null when the log would not show it.</summary>
    public UInt128? DurableHash(long index)
        => DurableAt(index)?.Hash ?? (DurableBase is var start && start.Position.Index == index ? start.Hash : null);

    /// <summary>Where the log would end after a crash at this instant.</summary>
    public long DurableEnd
    {
        get
        {
            var end = DurableBase.Position.Index;
            while (node.Disk.GetDurable(Table.Log, keys.Entry(end + 1)) is not null)
                end++;
            return end;
        }
    }

    /// <summary>False when the disk shows that <paramref name="id"/> would lack the entry after a crash at this instant.</summary>
    public bool MayHold(MemberId id, long index, UInt128 hash)
        => index == 0 || !Shows(id) || (DurableAt(index) is { } entry ? entry.Hash == hash : HoldsDurably(index));

    /// <summary>A damaged disk does not show what its replica had. Nor does a disk whose replica has another id now.</summary>
    public bool Shows(MemberId id) => !node.Disk.WasDamaged && Member == id;

    /// <summary>The epoch that would be promised after a crash at this instant.</summary>
    public Epoch Promised => node.Disk.GetDurable(Table.Meta, keys.Promise) is { } bytes ? Promise.Decode(bytes).Epoch : default;

    /// <summary>How long the replica would wait for the leases of others after a crash at this instant.</summary>
    public TimeSpan PromisedSilence
        => node.Disk.GetDurable(Table.Meta, keys.Promise) is { } bytes ? Promise.Decode(bytes).NoVoteFor : default;

    /// <summary>The directory's record that the replica would know after a crash at this instant. Null for none.</summary>
    public GroupRecord? Record => node.Disk.GetDurable(Table.Meta, keys.Record) is { } bytes ? GroupRecord.Decode(bytes) : null;

    /// <summary>Where the log would begin after a crash at this instant.</summary>
    public LogBase DurableBase => node.Disk.GetDurable(Table.Meta, keys.Base) is { } bytes ? LogBase.Decode(bytes) : default;

    /// <summary>The last index that the state in use would have after a crash at this instant. 0 before the first state.</summary>
    public long DurableState => node.Disk.GetDurable(Table.State, State.Of(Applier.PositionKey)) is { } stamp ? Applier.ReadStamp(stamp).Position.Index : 0;

    /// <summary>The group's first entry. Null when the disk has no group.</summary>
    public byte[]? Genesis => node.Disk.Get(Table.Meta, keys.Genesis);

    public bool IsGenesisDurable => node.Disk.GetDurable(Table.Meta, keys.Genesis) is not null;

    /// <summary>The member id that the replica would have after a crash at this instant. None without a membership.</summary>
    public MemberId Member => Membership.Id;

    /// <summary>The position of the view that has left the replica out, as the disk would have it after a crash at this instant. Zero when there is none.</summary>
    public LogPosition LeftOutBy => Membership.LeftOutBy;

    /// <summary>The keys of the state that is in use.</summary>
    public StateKeys State => keys.State(DurableBase.Generation);

    private MembershipRecord Membership => node.Disk.GetDurable(Table.Meta, keys.Membership) is { } bytes ? MembershipRecord.Decode(bytes) : default;

    private static LogEntry? Decode(byte[]? frame) => frame is null ? null : LogEntry.FromFrame(frame);
}
