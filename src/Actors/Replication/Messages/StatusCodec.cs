using Actors.Membership;
using Actors.Replication.Operations;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>The byte layout of a <see cref="ReplicaStatus"/>. The status must end its message, because its last fields may be missing.</summary>
/// <remarks>Append no field: see <see cref="StatusLabels"/>.</remarks>
internal static class StatusCodec
{
    public static void Write(ByteWriter w, ReplicaStatus status)
    {
        w.Text(status.Node.Value);
        w.Byte((byte)status.Role);
        w.Int64(status.Epoch.Value);
        w.Int64(status.CommitIndex);
        w.Int64(status.AppliedIndex);
        w.Int64(status.LastIndex);
        w.Text(status.Primary.Value);
        Fields.WriteNodes(w, status.Members);
        Fields.WriteNodes(w, status.Learners);
        w.Text(status.Fault);
        var labels = StatusLabels.Pack(status);
        w.Int32(labels.Count);
        foreach (var (name, value) in labels)
        {
            w.Text(name);
            w.Text(value);
        }

        w.Text(status.Condition);
        w.Bool(status.Check is not null);
        if (status.Check is { } check)
        {
            w.Int64(check.Index);
            w.UInt128(check.LogHash);
            w.UInt128(check.StateHash);
            w.Int64(check.Entries);
            w.Int64(check.Keys);
            w.Int64(check.Bytes);
        }

        w.Int64(status.LastEpoch.Value);
        Fields.WriteLosses(w, status.Losses);
        w.Bool(status.IsLossy);
        Fields.WriteNodes(w, status.Nodes);
        w.Int64(status.StateBytes);
        w.Int64(BitConverter.DoubleToInt64Bits(status.EntriesPerSecond));
        w.Bool(status.Mode is not null);
        if (status.Mode is not null)
            WriteMode(w, status);
        w.Bool(status.Purge is not null);
        if (status.Purge is not { } purge)
            return;
        w.Int64(purge.Index);
        w.Text(purge.Failure);
        w.Bool(purge.HasData);
        w.Int64(purge.Aside);
        w.Byte((byte)status.MachineLevel);
        w.Int64(status.WallClock?.UtcTicks ?? 0);
        if (status.Backlog is not { } backlog)
            return;
        foreach (var number in (ReadOnlySpan<long>)[backlog.Messages, backlog.Timers, backlog.Paused, backlog.Parked, backlog.Age.Ticks])
            w.Int64(number);
    }

    private static void WriteMode(ByteWriter w, ReplicaStatus status)
    {
        status.Mode!.Write(w);
        w.Bool(status.HasDirectory);
        w.Int64(status.Load.Reads);
        w.Int64(status.Load.EntryBytes);
        w.Int64(status.Load.Syncs);
        w.Int64(status.Load.SyncTime.Ticks);
    }

    public static ReplicaStatus Read(ref ByteReader r, GroupId group) => StatusLabels.Unpack(ReadFields(ref r, group));

    // A node that is refused may end its status early. That end shows its highest level.
    private static ReplicaStatus ReadFields(ref ByteReader r, GroupId group)
    {
        var node = Fields.ReadNode(ref r);
        var role = (ReplicaRole)r.Byte();
        var epoch = new Epoch(r.Int64());
        var (commit, applied, last) = (r.Int64(), r.Int64(), r.Int64());
        var primary = Fields.ReadNode(ref r);
        var (members, learners) = (Fields.ReadNodes(ref r), Fields.ReadNodes(ref r));
        var fault = r.Text();
        var labels = new Dictionary<string, string>();
        for (var i = r.Count(8); i > 0; i--)
            labels[r.Text()] = r.Text();
        var status = new ReplicaStatus(group, node, role, epoch, commit, applied, last, primary, members, learners, fault, labels);
        status = status with
        {
            Condition = r.Text(),
            Check = r.Bool() ? new ReplicaCheck(r.Int64(), r.UInt128(), r.UInt128(), r.Int64(), r.Int64(), r.Int64()) : null,
            LastEpoch = new Epoch(r.Int64()),
            Losses = Fields.ReadLosses(ref r),
            IsLossy = r.Bool(),
        };
        if (r.Remaining == 0)
            return status with { HighestLevel = GroupLevel.First };
        status = status with { Nodes = Fields.ReadNodes(ref r), StateBytes = r.Int64(), EntriesPerSecond = BitConverter.Int64BitsToDouble(r.Int64()) };
        if (r.Bool())
        {
            status = status with { Mode = GroupMode.Read(ref r), HasDirectory = r.Bool() };
            status = status with { Load = new ReplicaLoad(r.Int64(), r.Int64(), r.Int64(), new TimeSpan(r.Int64())) };
        }

        if (r.Remaining == 0)
            return status with { HighestLevel = GroupLevel.Modes };
        status = status with { HighestLevel = GroupLevel.Purges };
        if (!r.Bool())
            return status;
        status = status with { Purge = new PurgeStatus(r.Int64(), r.Text(), r.Bool(), r.Int64()), MachineLevel = r.Byte() };
        if (r.Int64() is var wall and > 0 && wall <= DateTimeOffset.MaxValue.UtcTicks)
            status = status with { WallClock = new DateTimeOffset(wall, TimeSpan.Zero) };
        return r.Remaining >= 5 * sizeof(long)
            ? status with { Backlog = new BacklogStatus(r.Int64(), r.Int64(), r.Int64(), r.Int64(), new TimeSpan(r.Int64())) }
            : status;
    }
}
