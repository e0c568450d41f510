using Actors.Hosting.Http;
using static System.FormattableString;

namespace Actors.Node.Commands;

/// <summary>Estimates both protocols from the load that a running group had between two moments.</summary>
/// <remarks>The laws are those of <see cref="ReplicationPlan"/>, with each member's own delays and syncs. Clients are spread evenly over the members. Processor time is not included.</remarks>
/// <param name="before">The earlier report of the first node.</param>
/// <param name="after">The later reports of one or more nodes, with the same members.</param>
/// <param name="seconds">The time between them.</param>
/// <param name="megabits">How fast a machine sends, in Mbit/s.</param>
internal sealed class MeasuredPlan(LoadDocument before, IReadOnlyList<LoadDocument> after, double seconds, double megabits)
{
    /// <summary>A smaller difference is within the error of the estimate.</summary>
    private const double Worthwhile = 0.1;

    private readonly ModeEntry _mode = after[0].Mode;
    private readonly IReadOnlyList<MemberLoad> _members = after[0].Members;

    /// <param name="Sent">The Mbit/s of the member that sends most.</param>
    private sealed record Estimate(string Protocol, double WriteMs, double ReadMs, double Sent);

    private IEnumerable<int> All => Enumerable.Range(0, _members.Count);

    private double Writes => Growth(0, member => member.AppliedIndex) / seconds;

    private double Reads => All.Sum(i => Growth(i, member => member.Reads)) / seconds;

    private double WrittenMegabits => Growth(0, member => member.EntryBytes) * 8e-6 / seconds;

    private double MeanRoundTrip => after.SelectMany(report => report.Members.Where(member => member.Node != report.Node)).Average(member => member.RoundTripMs);

    public IEnumerable<string> Lines(string group)
    {
        if (before.Epoch != after[0].Epoch || before.Members.Count != _members.Count || All.Any(i => before.Members[i].Node != _members[i].Node || Growth(i, member => member.Syncs) < 0))
            return [$"{group}: the members or the protocol have changed; measuring again"];
        if (_mode.Commit == "one" || _members.Count < 2)
            return [$"{group}: only a group with durability = fsync and at least two members has a choice"];
        if (Writes + Reads == 0)
            return [$"{group}: no writes and no reads; there is nothing to compare"];
        var (present, other) = _mode.Protocol == "chain" ? (Chain(), PrimaryBackup()) : (PrimaryBackup(), Chain());
        return
        [
            Invariant($"{group}: {Writes:0} writes/s, {Reads:0} reads/s, {MeanRoundTrip:0.00} ms round trip, {All.Average(Sync):0.00} ms sync"),
            Row(present),
            Row(other),
            $"  {Verdict(present, other, group)}",
        ];
    }

    private string Row(Estimate e) => Invariant($"  {e.Protocol,-14}  write {e.WriteMs:0.00} ms, read {e.ReadMs:0.00} ms, mean {Mean(e):0.00} ms; the busiest member sends {e.Sent:0.#} of {megabits:0.#} Mbit/s");

    private string Verdict(Estimate present, Estimate other, string group) => (Mean(other) / Mean(present) - 1) switch
    {
        < -Worthwhile and var less => Invariant($"{other.Protocol} would take {-100 * less:0} % less time: actors group change {group} --protocol {other.Protocol}"),
        > Worthwhile and var more => Invariant($"keep {present.Protocol}: {other.Protocol} would take {100 * more:0} % more time"),
        _ => Invariant($"keep {present.Protocol}: the difference is below {100 * Worthwhile:0} %"),
    };

    private Estimate PrimaryBackup()
    {
        var (count, majority) = (_members.Count, _members.Count / 2 + 1);
        var toPrimary = All.Average(client => RoundTrip(client, 0));
        var commit = All.Select(i => RoundTrip(0, i) + Sync(i)).Order().ElementAt((_mode.Commit == "all" ? count : majority) - 1);
        var barrier = All.Select(i => RoundTrip(0, i)).Order().ElementAt((_mode is { Protocol: "primary-backup", Authority: "directory" } ? count : majority) - 1);
        return new Estimate("primary-backup", toPrimary + commit + Sending(count - 1), toPrimary + (_mode.Reads == "lease" ? 0 : barrier), (count - 1) * WrittenMegabits);
    }

    private Estimate Chain()
    {
        var tail = _members.Count - 1;
        var around = (All.Average(client => RoundTrip(client, 0) + RoundTrip(tail, client)) + All.Skip(1).Sum(i => RoundTrip(i - 1, i))) / 2;
        var read = _mode.Reads switch { "any" => 0, "lease" => All.Average(client => RoundTrip(client, tail)), _ => around };
        return new Estimate("chain", around + All.Sum(Sync) + tail * Sending(1), read, WrittenMegabits);
    }

    /// <summary>The milliseconds in which a member sends so many copies of a write, with the wait for its link as in an M/M/1 queue. A full link counts as 99 % busy.</summary>
    private double Sending(int copies)
    {
        var busy = copies * WrittenMegabits / megabits;
        return Writes == 0 ? 0 : 1000 * busy / Writes / (1 - Math.Min(busy, 0.99));
    }

    // Reads at the client's own link take no time here, and the verdict divides by the mean.
    private double Mean(Estimate e) => Math.Max(0.01, (e.WriteMs * Writes + e.ReadMs * Reads) / (Writes + Reads));

    private double RoundTrip(int a, int b) => a == b ? 0 : Measured(a, b) ?? Measured(b, a) ?? MeanRoundTrip;

    private double? Measured(int from, int to) => after.FirstOrDefault(report => report.Node == _members[from].Node)?.Members.FirstOrDefault(member => member.Node == _members[to].Node)?.RoundTripMs;

    private double Sync(int i) => Growth(i, member => member.Syncs) is > 0 and var syncs ? Growth(i, member => member.SyncMs) / syncs : _members[i].SyncMs / Math.Max(1, _members[i].Syncs);

    private double Growth(int i, Func<MemberLoad, double> counter) => counter(_members[i]) - counter(before.Members[i]);
}
