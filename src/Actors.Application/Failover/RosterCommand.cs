using Actors.Wire;

namespace Actors.Persistence.Failover;

/// <summary>What a <see cref="RosterCommand"/> does. The numbers are in logs, so they stay.</summary>
internal enum RosterAction : byte
{
    /// <summary>Enrols the sender, stores its terms, and lifts a suspicion of it.</summary>
    Announce = 1,

    /// <summary>Stops the renewals of a run until it announces itself.</summary>
    Suspect = 2,

    /// <summary>Stops the renewals of a run for ever.</summary>
    Revoke = 3,

    /// <summary>The verdict. The sender has waited for the end of the lease.</summary>
    Evict = 4,

    /// <summary>The sender has given up its lease for ever.</summary>
    Resign = 5,
}

/// <summary>A command of the roster. A run is one start of one member, named by its address and Akka's uid.</summary>
/// <param name="By">The run that sends it.</param>
/// <param name="Of">The run that it is about.</param>
/// <param name="Basis">For a verdict, the suspicion that must still stand. For a revocation, the version of the roster, or 0.</param>
internal sealed record RosterCommand(RosterAction Action, string By, string Of, long Basis = 0)
{
    public Terms Terms { get; init; } = Terms.Unknown;

    /// <summary>For an announcement, the runs in the sender's Akka cluster.</summary>
    public IReadOnlyList<string> Members { get; init; } = [];

    public static RosterCommand Read(ref ByteReader reader) =>
        new((RosterAction)reader.Byte(), reader.Text(), reader.Text(), reader.Int64())
        {
            Terms = Terms.Read(ref reader),
            Members = Runs.Read(ref reader),
        };

    public byte[] ToCommand()
    {
        var writer = new ByteWriter();
        writer.Byte((byte)JournalRequest.ChangeRoster);
        writer.Byte((byte)Action);
        writer.Text(By);
        writer.Text(Of);
        writer.Int64(Basis);
        Terms.Write(writer);
        Runs.Write(writer, Members);
        return writer.ToArray();
    }
}

/// <summary>What a member tells the others. So a member on a busy machine gets more time from those on calm ones too.</summary>
/// <param name="Number">Grows with each change, so that a late announcement changes nothing. It is 0 before the enrolment.</param>
/// <param name="Misses">
/// The runs that read the roster, but that this member has not heard in Akka for long. It names itself while its thread pool is blocked.
/// </param>
internal sealed record Terms(long Number, TimeSpan Lease, TimeSpan Timeout, IReadOnlyList<string> Misses)
{
    /// <summary>A run that has not enrolled may have a lease from before the journal had a roster.</summary>
    public static readonly Terms Unknown = new(0, AdaptiveTimeout.LongestLease, TimeSpan.Zero, []);

    public static Terms Read(ref ByteReader reader) =>
        new(reader.Int64(), new TimeSpan(reader.Int64()), new TimeSpan(reader.Int64()), Runs.Read(ref reader));

    public void Write(ByteWriter writer)
    {
        writer.Int64(Number);
        writer.Int64(Lease.Ticks);
        writer.Int64(Timeout.Ticks);
        Runs.Write(writer, Misses);
    }
}

internal static class Runs
{
    public static string[] Read(ref ByteReader reader) => ByteReader.Array(ref reader, sizeof(int), (ref ByteReader item) => item.Text());

    public static void Write(ByteWriter writer, IReadOnlyList<string> runs)
    {
        writer.Int32(runs.Count);
        foreach (var run in runs)
            writer.Text(run);
    }
}
