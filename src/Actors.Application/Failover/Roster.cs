using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence.Failover;

/// <summary>A run that has no verdict yet.</summary>
/// <param name="Suspicion">The version of the roster in which its renewals stopped, or 0.</param>
internal sealed record RosterRow(Terms Terms, long Suspicion = 0, bool IsRevoked = false)
{
    public static readonly RosterRow None = new(Terms.Unknown);

    public bool IsEnrolled => Terms.Number > 0;
}

/// <summary>A run that has no lease, and never gets one again.</summary>
/// <param name="IsOrderly">True when it has stopped by its own choice.</param>
internal sealed record Verdict(string Run, bool IsOrderly);

/// <summary>Two runs of which at least one does not hear the other. They are in ordinal order.</summary>
internal readonly record struct BrokenLink(string One, string Other)
{
    public static BrokenLink Between(string one, string other) => string.CompareOrdinal(one, other) < 0 ? new(one, other) : new(other, one);

    public bool Has(string run) => run == One || run == Other;
}

/// <summary>The runs that may have entities and singletons. It is a part of the journal's first group, and shares its quorum.</summary>
/// <remarks>It is the annex of the state, because the runs mean nothing in a backup. A calm cluster writes nothing.</remarks>
internal sealed class Roster
{
    private const int KeptVerdicts = 64;

    private readonly OrderedDictionary<string, RosterRow> _rows = [];
    private readonly List<Verdict> _verdicts = [];

    public long Version { get; private set; }

    /// <summary>The log time of the last accepted loss in ticks, or 0.</summary>
    public long LostAt { get; private set; }

    /// <summary>The oldest row is the first.</summary>
    public IReadOnlyDictionary<string, RosterRow> Rows => _rows;

    public IReadOnlyList<Verdict> Verdicts => _verdicts;

    public IEnumerable<BrokenLink> BrokenLinks => _rows
        .SelectMany(row => row.Value.Terms.Misses.Select(other => BrokenLink.Between(row.Key, other)))
        .Where(link => link.One != link.Other && VerdictOn(link.One) is null && VerdictOn(link.Other) is null)
        .Distinct();

    public static long VersionOf(byte[]? stored) => stored is null ? 0 : new ByteReader(stored).Int64();

    public static Roster Read(ReadOnlyMemory<byte> stored)
    {
        if (stored.IsEmpty)
            return new Roster();
        var reader = new ByteReader(stored);
        var roster = new Roster { Version = reader.Int64(), LostAt = reader.Int64() };
        foreach (var run in Runs.Read(ref reader))
            roster._rows[run] = new RosterRow(Terms.Read(ref reader), reader.Int64(), reader.Bool());
        foreach (var run in Runs.Read(ref reader))
            roster._verdicts.Add(new Verdict(run, reader.Bool()));
        return roster;
    }

    public static void Apply(RosterCommand command, ApplyContext context)
    {
        if (command is { Action: RosterAction.Revoke, Basis: > 0 } && command.Basis != VersionOf(context.State.Annex))
            return;
        var roster = Next(context);
        var sinceLoss = new TimeSpan(context.Timestamp.UtcTicks - roster.LostAt);
        var mayLackLeases = roster.LostAt > 0 && sinceLoss <= AdaptiveTimeout.WaitFor(AdaptiveTimeout.LongestLease);
        if (!mayLackLeases && roster.TryApply(command))
            roster.Save(context.State);
    }

    /// <summary>Enrolments and longer leases may be among the lost entries. So nothing changes until each earlier lease is over.</summary>
    public static void OnAcceptedLoss(ApplyContext context)
    {
        var roster = Next(context);
        roster.LostAt = Math.Max(roster.LostAt + 1, context.Timestamp.UtcTicks);
        roster.Save(context.State);
    }

    public RosterRow RowOf(string run) => _rows.GetValueOrDefault(run, RosterRow.None);

    /// <summary>True while the run reports that its thread pool takes no work.</summary>
    public bool IsBlocked(string run) => RowOf(run).Terms.Misses.Contains(run);

    public Verdict? VerdictOn(string run) => _verdicts.Find(verdict => verdict.Run == run);

    /// <summary>The enrolled runs of an actor system with the name of <paramref name="run"/>'s. Others only share the journal.</summary>
    public IEnumerable<string> EnrolledBeside(string run) =>
        _rows.Where(row => row.Value.IsEnrolled && SystemOf(row.Key).SequenceEqual(SystemOf(run))).Select(row => row.Key);

    private static ReadOnlySpan<char> SystemOf(string run) => run.AsSpan(0, run.IndexOf('@', StringComparison.Ordinal) + 1);

    // Revisions jump at a loss, so no version is used twice.
    private static Roster Next(ApplyContext context)
    {
        var roster = Read(context.State.Annex);
        roster.Version = Math.Max(roster.Version + 1, context.Index);
        return roster;
    }

    private bool TryApply(RosterCommand command)
    {
        var row = RowOf(command.Of);
        var hasNoVoice = VerdictOn(command.By) is not null || (RowOf(command.By).IsRevoked && command.Action is not RosterAction.Resign);
        if (hasNoVoice || VerdictOn(command.Of) is not null)
            return false;
        switch (command.Action)
        {
            case RosterAction.Announce when Accepts(command, row):
                _rows[command.Of] = new RosterRow(command.Terms);
                return true;
            case RosterAction.Suspect when row.Suspicion == 0:
                _rows[command.Of] = row with { Suspicion = Version };
                return true;
            case RosterAction.Revoke when !row.IsRevoked:
                _rows[command.Of] = row with { Suspicion = row.Suspicion > 0 ? row.Suspicion : Version, IsRevoked = true };
                return true;
            case RosterAction.Evict when row.Suspicion == command.Basis:
            case RosterAction.Resign:
                _rows.Remove(command.Of);
                _verdicts.Add(new Verdict(command.Of, IsOrderly: command.Action is RosterAction.Resign && !row.IsRevoked));
                _verdicts.RemoveRange(0, Math.Max(0, _verdicts.Count - KeptVerdicts));
                return true;
            default:
                return false;
        }
    }

    private bool Accepts(RosterCommand announcement, RosterRow row)
    {
        if (!row.IsEnrolled)        // a second Akka cluster must get no leases
            return !EnrolledBeside(announcement.By).Except(announcement.Members).Any();
        var isAnswer = row.Suspicion > 0 && announcement.Terms.Number == row.Terms.Number;
        return isAnswer || announcement.Terms.Number > row.Terms.Number;
    }

    private void Save(IStateSpace state)
    {
        var writer = new ByteWriter();
        writer.Int64(Version);
        writer.Int64(LostAt);
        Runs.Write(writer, _rows.Keys);
        foreach (var row in _rows.Values)
        {
            row.Terms.Write(writer);
            writer.Int64(row.Suspicion);
            writer.Bool(row.IsRevoked);
        }

        Runs.Write(writer, _verdicts.ConvertAll(verdict => verdict.Run));
        _verdicts.ForEach(verdict => writer.Bool(verdict.IsOrderly));
        state.SetAnnex(writer.ToArray());
    }
}
