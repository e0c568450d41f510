using System.Numerics;

namespace Actors.Tests.ReplicationTests;

public enum ChangeMistake
{
    None,
    HeldByAMajorityOnly,
    ElectionBesideTheDirectory,
    DecidedTwice,
    RecordClosedInAnyEpoch,
}

/// <summary>A small model of a change of protocol: three members that vote, change to the directory, and change back. The search visits every state.</summary>
/// <remarks>Any step may happen at any time, or never. That covers crashes, partitions, wrong time-outs and late requests. A set of members is a mask of bits.</remarks>
internal sealed class ChangeModel(ChangeMistake mistake, int maxEntries, int maxEpoch)
{
    private const int All = 0b111;

    /// <param name="Entries">One character for each entry: twice its epoch, plus one for a change entry.</param>
    private readonly record struct Log(string Entries)
    {
        public int Epoch => Entries is [.., var last] ? last / 2 : 0;

        public int Position => Epoch * 100 + Entries.Length;

        public bool EndsWithChange => Entries is [.., var last] && last % 2 == 1;

        public Log With(int epoch, bool isChange) => new(Entries + (char)(2 * epoch + (isChange ? 1 : 0)));

        public bool Includes(Log other) => Entries.StartsWith(other.Entries, StringComparison.Ordinal);
    }

    /// <param name="Number">The number of changes so far. After an odd number the directory holds the views.</param>
    private readonly record struct Rule(int Number, int Epoch, int View)
    {
        public bool IsDirected => Number % 2 == 1;
    }

    private readonly record struct Member(Rule Rule, Log Log, bool Leads, bool KnowsGivenUp)
    {
        public bool IsClosed => Log.EndsWithChange && !KnowsGivenUp;
    }

    private sealed record State(Member A, Member B, Member C, Log Committed, Member? Asked, int DecidedUpTo, Rule Decision, int FirstLeader, Rule Record)
    {
        public Member this[int i] => i == 0 ? A : i == 1 ? B : C;

        public State With(int set, Func<Member, Member> change) => this with { A = Has(set, 0) ? change(A) : A, B = Has(set, 1) ? change(B) : B, C = Has(set, 2) ? change(C) : C };

        public int Where(Func<Member, bool> holds) => (holds(A) ? 1 : 0) | (holds(B) ? 2 : 0) | (holds(C) ? 4 : 0);
    }

    /// <summary>Returns the number of states, the highest number of changes after which a write was committed, and the first violation.</summary>
    public (int States, int Changes, string? Violation) Search()
    {
        var (rule, empty) = (new Rule(0, 1, All), new Log(""));
        var member = new Member(rule, empty, false, false);
        var first = new State(member with { Leads = true }, member, member, empty, null, 0, rule, 0, rule);
        var (seen, open, changes) = (new HashSet<State> { first }, new Queue<State>([first]), 0);
        while (open.TryDequeue(out var state))
        {
            if (Enumerable.Range(0, 3).Select(i => Violation(state, state[i])).FirstOrDefault(text => text is not null) is { } violation)
                return (seen.Count, changes, violation);
            if (!state.Committed.EndsWithChange && state.Committed.Epoch >= state.Decision.Epoch)
                changes = Math.Max(changes, state.Decision.Number);
            foreach (var next in Enumerable.Range(0, 3).SelectMany(i => StepsOfMember(state, i)).Concat(StepsOfDirectory(state)).Where(seen.Add))
                open.Enqueue(next);
        }

        return (seen.Count, changes, null);
    }

    private static bool Has(int set, int i) => (set >> i & 1) == 1;

    private static bool IsMajority(int set, int view) => 2 * BitOperations.PopCount((uint)(set & view)) > BitOperations.PopCount((uint)view);

    private static bool IsQuorum(int set, Rule rule) => rule.IsDirected ? (set & rule.View) == rule.View : IsMajority(set, rule.View);

    private static string? Violation(State s, Member m)
        => !m.Leads || m.IsClosed || !IsQuorum(s.Where(other => other.Rule == m.Rule), m.Rule) ? null
            : m.Rule.Number != s.Decision.Number ? "a leader serves under a rule that has ended"
            : !m.Log.Includes(s.Committed) ? "a leader lacks a committed entry"
            : null;

    private IEnumerable<State> StepsOfMember(State s, int i)
    {
        var (m, self) = (s[i], 1 << i);
        if (m.Rule.Number < s.Decision.Number)
            yield return s.With(self, _ => new Member(s.Decision, m.Log, i == s.FirstLeader, true));
        else if (m.IsClosed)
            yield return s.With(self, _ => m with { KnowsGivenUp = true }) with { DecidedUpTo = Math.Max(s.DecidedUpTo, m.Log.Position) };
        foreach (var next in m.Leads ? StepsOfLeader(s, i) : Elections(s, i))
            yield return next;
    }

    private IEnumerable<State> Elections(State s, int i)
    {
        var (m, next) = (s[i], s[i].Rule with { Epoch = s[i].Rule.Epoch + 1 });
        var isCareless = mistake is ChangeMistake.ElectionBesideTheDirectory;
        var willing = m.Rule.View & s.Where(v => v.Rule.Number == next.Number && v.Rule.Epoch < next.Epoch && v.Log.Position <= m.Log.Position && (!v.IsClosed || isCareless));
        return from voters in Enumerable.Range(1, All)
               where !next.IsDirected && next.Epoch <= maxEpoch && Has(voters, i) && (voters & ~willing) == 0 && IsMajority(voters, next.View)
               select s.With(voters, v => v with { Rule = next, Leads = false }).With(1 << i, v => v with { Leads = true, KnowsGivenUp = true });
    }

    private IEnumerable<State> StepsOfLeader(State s, int i)
    {
        var m = s[i];
        yield return s.With(1 << i, _ => m with { Leads = false });
        if (!m.IsClosed && m.Log.Entries.Length < maxEntries)
        {
            yield return s.With(1 << i, _ => m with { Log = m.Log.With(m.Rule.Epoch, false), KnowsGivenUp = false });
            yield return s.With(1 << i, _ => m with { Log = m.Log.With(m.Rule.Epoch, true), KnowsGivenUp = false });
        }

        if (m.Log.Epoch != m.Rule.Epoch)
            yield break;
        foreach (var j in Enumerable.Range(0, 3).Where(j => Has(m.Rule.View, j) && s[j].Log != m.Log && s[j].Rule.Number == m.Rule.Number && s[j].Rule.Epoch <= m.Rule.Epoch))
            yield return s.With(1 << j, _ => new Member(m.Rule, m.Log, false, false));
        var holders = s.Where(other => other.Rule == m.Rule && other.Log == m.Log);
        if (IsQuorum(holders, m.Rule))
            yield return s with { Committed = m.Log };
        if (m.IsClosed && s.Committed == m.Log && (holders == m.Rule.View || mistake is ChangeMistake.HeldByAMajorityOnly) && m.Rule.Number == s.Decision.Number)
            yield return s with { Asked = m };
    }

    private IEnumerable<State> StepsOfDirectory(State s)
    {
        if (s.Asked is { } asked && asked.Rule.Epoch < maxEpoch
            && (asked.Log.Position > s.DecidedUpTo || mistake is ChangeMistake.DecidedTwice)
            && (!asked.Rule.IsDirected || asked.Rule == s.Record || mistake is ChangeMistake.RecordClosedInAnyEpoch))
        {
            var rule = new Rule(asked.Rule.Number + 1, asked.Rule.Epoch + 1, asked.Rule.View);
            foreach (var leader in Enumerable.Range(0, 3).Where(i => Has(rule.View, i)))
                yield return s with { Asked = null, DecidedUpTo = asked.Log.Position, Decision = rule, Record = rule, FirstLeader = leader };
        }

        // A later view keeps some members. Its leader knows that a change entry of an earlier view is given up.
        var present = s.Record.View & s.Where(m => m.Rule.Number == s.Record.Number);
        foreach (var view in Enumerable.Range(1, All).Where(view => s.Record.IsDirected && s.Record.Epoch < maxEpoch && (view & ~present) == 0))
        {
            var next = s.Record with { Epoch = s.Record.Epoch + 1, View = view };
            yield return s.With(view, m => m with { Rule = next, Leads = false }).With(view & -view, m => m with { Leads = true, KnowsGivenUp = true }) with { Record = next };
        }
    }
}
