using System.Buffers;
using System.Text;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Wire;

// Groups below GroupLevel.DeclaredNames store the full name of the class, so it keeps this namespace.
namespace Actors.Persistence;

/// <summary>What the group knows of a lease that is held.</summary>
/// <param name="Owner">The name of the owner, for people.</param>
/// <param name="Holder">The object that holds the lease. An owner that was restarted is another holder.</param>
/// <param name="Token">The fencing token: the index of the command that took the lease.</param>
/// <param name="Renewal">The index of the last command that took or renewed the lease.</param>
/// <param name="Silence">How long a challenger waits for a renewal. Zero when the record was written below level 2.</param>
internal sealed record LeaseRecord(string Owner, UInt128 Holder, long Token, long Renewal, TimeSpan Silence = default)
{
    public static LeaseRecord Read(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var record = new LeaseRecord(reader.Text(), reader.UInt128(), reader.Int64(), reader.Int64());
        return reader.Remaining < sizeof(long) ? record : record with { Silence = new TimeSpan(reader.Int64()) };
    }

    public byte[] ToArray()
    {
        var writer = new ByteWriter();
        writer.Text(Owner);
        writer.UInt128(Holder);
        writer.Int64(Token);
        writer.Int64(Renewal);
        if (Silence > TimeSpan.Zero)
            writer.Int64(Silence.Ticks);        // a program that knows only level 1 ignores these bytes
        return writer.ToArray();
    }
}

/// <summary>A command about a lease. The numbers are in logs, so they stay.</summary>
internal enum LeaseCommand : byte
{
    /// <summary>Takes the lease if it is free, or if its last renewal is still the given one.</summary>
    Take = 1,
    Renew = 2,
    Release = 3,
}

/// <summary>All leases, as a state machine. It has no clock: holders and challengers measure time on their own ones.</summary>
[StateMachineName(MachineNames.Leases)]
internal sealed class LeaseMachine : IStateMachine, IHasBaseLevel, IBackupAware, INeedsNoGuard
{
    /// <summary>The value of the setting <c>state-machine</c>.</summary>
    public const string Name = "leases";

    /// <summary>From this level on, a record has the time of its holder.</summary>
    private const byte HolderTimes = 2;

    public byte HighestLevel => HolderTimes;

    public byte BaseLevel => HolderTimes;

    /// <summary>The holders do not outlive their cluster. Tokens are revisions, so a restore continues above them.</summary>
    public bool SavesKeys => false;

    /// <summary>A command, for <see cref="Apply"/>.</summary>
    /// <param name="command">What to do.</param>
    /// <param name="name">The name of the lease.</param>
    /// <param name="record">The owner and holder. To take a lease, also its last renewal as the challenger knows it, or 0; otherwise the token.</param>
    public static byte[] Command(LeaseCommand command, string name, LeaseRecord record)
    {
        var writer = new ByteWriter();
        writer.Byte((byte)command);
        writer.Text(name);
        writer.Raw(record.ToArray());
        return writer.ToArray();
    }

    public bool AddsData(ReadOnlySpan<byte> command) => false;

    /// <summary>The reply is the present record, or nothing when the lease is free.</summary>
    public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply)
    {
        var reader = new ByteReader(command.ToArray());
        var (kind, name) = ((LeaseCommand)reader.Byte(), reader.Block().ToArray());
        var asked = LeaseRecord.Read(reader.Raw(reader.Remaining).ToArray());
        if (context.State.Level < HolderTimes)
            asked = asked with { Silence = TimeSpan.Zero };
        var present = context.State.Get(name) is { } held ? LeaseRecord.Read(held) : null;
        present = kind switch
        {
            LeaseCommand.Take when present is null || present.Holder == asked.Holder || present.Renewal == asked.Renewal => asked with { Token = context.Index, Renewal = context.Index },
            LeaseCommand.Renew when present?.Token == asked.Token => present with { Renewal = context.Index, Silence = asked.Silence },
            LeaseCommand.Release when present?.Token == asked.Token => null,
            LeaseCommand.Take or LeaseCommand.Renew or LeaseCommand.Release => present,
            _ => throw new CommandRejectedException($"{kind} is not a command of this version"),
        };
        if (present is null)
            context.State.Delete(name);
        else
            context.State.Put(name, present.ToArray());
        reply.Write(present?.ToArray());
    }

    /// <summary>Reads the record of the lease that the query names; nothing when the lease is free.</summary>
    public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply) => reply.Write(state.Get(query));

    public static byte[] Query(string name) => Encoding.UTF8.GetBytes(name);
}
