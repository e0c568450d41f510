using Actors.Clustering;
using Actors.Hosting.Monitoring;
using Actors.Membership;
using Actors.Persistence.Failover;
using Actors.Replication;
using Actors.Swarms;
using Actors.Timing;
using Akka.Cluster;

namespace Actors.Application.Tests;

/// <summary>One renewer and the journal's state machine, step by step.</summary>
public sealed class LeaseRenewerTests
{
    private const string Self = "akka.tcp://shop@a:1#1", Other = "akka.tcp://shop@b:1#2";
    private const string Contact = "akka.tcp://shop@c:1#3", Newcomer = "akka.tcp://shop@d:1#4";

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly Dictionary<string, string> Labels = [];

    private readonly Surroundings _world = new();
    private readonly Gates _gates;
    private readonly LeaseRenewer _renewer;
    private AppliedGroup _journal = JournalAt(JournalMachine.FourthLevel);

    public LeaseRenewerTests()
    {
        _gates = new Gates(_world);
        _renewer = new LeaseRenewer(_world, _gates, _world, 3 * Second);
    }

    [Fact]
    public async Task Below_the_level_of_the_roster_a_member_serves_and_the_resolver_decides()
    {
        _journal = JournalAt(JournalMachine.ThirdLevel);
        await RunAsync(Second);
        _renewer.OnDropped(Other, hasCall: true, isOrderly: true);
        Assert.Equal((true, false), (_gates.Singletons.IsOpen, _renewer.RosterDecides));
        Assert.Contains("11 is not a command of this version", (await EnrolAsync(Other)).Error);

        _journal.RaiseLevel(JournalMachine.FourthLevel);
        await RunAsync(Second);

        Assert.Equal((true, true), (_gates.Singletons.IsOpen, _renewer.RosterDecides));
        Assert.Empty(_journal.State);       // so a backup can still be restored
    }

    [Fact]
    public async Task A_member_without_the_call_is_left_to_the_resolver_and_singletons_wait_for_its_margin()
    {
        _world.Members[Other] = new SeenMember(HasCall: false);
        await RunAsync(60 * Second);
        Assert.False(_renewer.RosterDecides);
        Assert.Empty(_renewer.Roster!.Verdicts);

        _renewer.OnDropped(Other, hasCall: false);
        _world.Members.Remove(Other);
        await RunAsync(_world.Margin - Second);
        Assert.Equal((true, false), (_gates.Entities.IsOpen, _gates.Singletons.IsOpen));
        await RunAsync(2 * Second);

        Assert.True(_gates.Singletons.IsOpen);
    }

    [Theory]
    [InlineData(Other, false)]
    [InlineData("akka.tcp://billing@b:1#2", true)]
    public async Task Another_Akka_cluster_shares_the_journal_only_under_another_name(string other, bool serves)
    {
        await EnrolAsync(other);

        await RunAsync(Second);

        Assert.Equal(serves, _gates.Entities.IsOpen);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_living_member_of_an_old_Akka_cluster_yields_only_to_the_nodes_of_the_journal(bool holdsJournal)
    {
        _world.HoldsJournal = holdsJournal;
        await EnrolAsync(Other);

        await RunBesideAsync([Other], seconds: 30);

        Assert.Equal((holdsJournal, holdsJournal ? null : Other), (_gates.Singletons.IsOpen, _renewer.YieldedTo));
    }

    [Fact]
    public async Task A_newcomer_whose_earlier_members_have_all_gone_yields_to_a_living_stranger_at_once()
    {
        HalfJoin(MemberStatus.Joining);
        _renewer.Tick(poolWaits: false, hasDebugger: false);
        await EnrolAsync(Newcomer);
        await RunBesideAsync([Other, Newcomer], seconds: 2);
        Assert.Null(_renewer.YieldedTo);

        _world.Members.Remove(Other);
        await RunBesideAsync([Newcomer], seconds: 1);

        Assert.Equal(Newcomer, _renewer.YieldedTo);
    }

    [Theory]
    [InlineData(MemberStatus.Up, false, Other)]
    [InlineData(MemberStatus.Up, true, null)]
    [InlineData(MemberStatus.Joining, false, null)]
    public async Task A_founder_that_is_alone_yields_to_a_living_stranger_at_once(MemberStatus status, bool holdsJournal, string? yieldsTo)
    {
        (_world.Members[Self], _world.HoldsJournal) = (new SeenMember(HasCall: true, status), holdsJournal);
        await EnrolAsync(Other);

        await RunBesideAsync([Other], seconds: 2);

        Assert.Equal(yieldsTo, _renewer.YieldedTo);
    }

    // The renewer gets no ticks here, so no time limit ends it first.
    [Theory]
    [InlineData(MemberStatus.Joining)]
    [InlineData(MemberStatus.WeaklyUp)]
    [InlineData(MemberStatus.Up)]
    [InlineData(MemberStatus.Leaving)]
    public async Task A_half_joined_member_does_not_enrol_and_evicts_no_later_member(MemberStatus status)
    {
        HalfJoin(status);
        _world.HoldsJournal = true;
        await EnrolAsync(Other);
        await RunBesideAsync([Other], seconds: 2);
        await EnrolAsync(Newcomer, Other);

        await RunBesideAsync([Other, Newcomer], seconds: 30);

        AssertOnlyRowsWithLeases(Other, Newcomer);
    }

    [Fact]
    public async Task A_member_with_an_old_view_leaves_a_stranger_to_the_enrolled_members_of_its_cluster()
    {
        _world.Members[Other] = new SeenMember(HasCall: true);
        _world.HoldsJournal = true;
        await EnrolAsync(Other);
        await EnrolAsync(Newcomer, Other);

        await RunBesideAsync([Other, Newcomer], seconds: 30);

        AssertOnlyRowsWithLeases(Other, Newcomer);
    }

    [Fact]
    public async Task A_newcomer_that_has_downed_a_living_member_by_itself_revokes_no_lease()
    {
        await EnrolAsync(Other);
        _world.Members[Other] = new SeenMember(HasCall: true, MemberStatus.Down);
        _renewer.OnDropped(Other, hasCall: true);

        await RunBesideAsync([Other], seconds: 10);

        AssertOnlyRowsWithLeases(Other);
    }

    [Fact]
    public async Task A_newcomer_evicts_its_silent_contact_when_no_other_member_is_left()
    {
        await EnrolAsync(Contact);
        _world.Members[Self] = new SeenMember(HasCall: true, MemberStatus.Joining);
        _world.Members[Contact] = new SeenMember(HasCall: true, Ack: JoinAck.Given);

        await RunAsync(5 * Second);

        Assert.NotNull(_renewer.Roster!.VerdictOn(Contact));
    }

    [Theory]
    [InlineData(MemberStatus.Joining, 1, 3)]
    [InlineData(MemberStatus.WeaklyUp, 1, 3)]
    [InlineData(MemberStatus.Up, 1, 3)]
    [InlineData(MemberStatus.Leaving, 1, 3)]
    [InlineData(MemberStatus.Joining, 5, 15)]
    public void A_half_joined_member_ends_soon_also_without_the_journal(MemberStatus status, int gossipSeconds, int seconds)
    {
        HalfJoin(status);
        _world.GossipInterval = gossipSeconds * Second;

        Assert.Equal(seconds, SecondsUntilEnd());
        Assert.Contains("has not told the others", _renewer.Overdue);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(7, true)]
    public async Task A_downed_run_that_has_not_enrolled_is_evicted_when_the_roster_is_older_than_any_lease(int seconds, bool isEvicted)
    {
        await RunAsync(seconds * Second);

        _renewer.OnDropped(Other, hasCall: true);
        await RunAsync(2 * Second);

        Assert.Equal(isEvicted, _renewer.Roster!.VerdictOn(Other) is not null);
    }

    [Fact]
    public void A_pause_of_a_half_joined_member_does_not_lengthen_its_wait()
    {
        HalfJoin(MemberStatus.Joining);
        _world.Elapsed += 6 * Second;

        Assert.Equal(3, SecondsUntilEnd());
    }

    [Fact]
    public void A_half_joined_member_waits_behind_a_broken_link_and_ends_when_that_has_healed()
    {
        HalfJoin(MemberStatus.Joining);
        _world.Unheard.Add(Other);
        _world.WaitsForOthers = true;
        Assert.Null(SecondsUntilEnd());

        _world.Unheard.Clear();

        Assert.Equal(3, SecondsUntilEnd());
    }

    [Theory]
    [InlineData(MemberStatus.Joining, false, 30)]
    [InlineData(MemberStatus.WeaklyUp, false, 30)]
    [InlineData(MemberStatus.Leaving, false, 30)]
    [InlineData(MemberStatus.Up, false, null)]
    [InlineData(MemberStatus.Joining, true, null)]
    [InlineData(MemberStatus.WeaklyUp, true, null)]
    public void A_passing_state_of_a_known_member_ends_unless_it_waits_for_others(MemberStatus status, bool waits, int? seconds)
    {
        HalfJoin(status);
        _world.Members[Contact] = new SeenMember(HasCall: true, Ack: JoinAck.Given);
        _world.WaitsForOthers = waits;

        Assert.Equal(seconds, SecondsUntilEnd());
    }

    [Theory]
    [InlineData(true, 0, 0)]
    [InlineData(false, 1, 6)]
    [InlineData(false, 2, 60)]
    public void Without_an_answer_a_founding_waits_from_its_wish_and_longer_while_most_replicas_are_up(bool isNew, int up, int seconds)
    {
        var (journal, nodes) = (new GroupId("persistence"), SimSettings.Names(3));
        var place = new PlaceRecord(journal, GroupOrigin.None) { Nodes = nodes };
        _world.Metadata = RootCopy.Empty.With(new RootPage(0, 1, true, [place.ToRow()]));
        var replicas = Array.ConvertAll(
            nodes[..up], node => new ReplicaStatus(journal, node, ReplicaRole.Candidate, default, 0, 0, 0, default, nodes, [], "", Labels));
        var policy = new JoinPolicy(_renewer, _world, _world, isNew);
        var wish = _world.Elapsed += 100 * Second;

        while (policy.Obstacle(MemberNames.EndpointOf(Self), _ => true, replicas) is not null)
            _world.Elapsed += Second;

        Assert.Equal(seconds * Second, _world.Elapsed - wish);
    }

    [Fact]
    public async Task A_member_ends_when_its_verdict_is_so_old_that_the_roster_has_forgotten_it()
    {
        await RunAsync(Second);
        foreach (var run in Enumerable.Range(10, 100).Select(uid => $"akka.tcp://shop@c:1#{uid}").Prepend(Self))
            await _journal.TrySubmitAsync(new RosterCommand(RosterAction.Resign, run, run).ToCommand());

        await RunAsync(Second);

        Assert.Null(_renewer.Roster!.VerdictOn(Self));
        Assert.Equal((true, false), (_renewer.HasEnded, _gates.Entities.IsOpen));
    }

    [Fact]
    public async Task After_the_loss_of_its_enrolment_a_member_waits_for_the_longest_lease_and_enrols_again()
    {
        await RunAsync(Second);
        _journal = JournalAt(JournalMachine.FourthLevel);
        _journal.AcceptLoss();
        _journal.Step = Second;     // the renewer repeats its announcement about that often

        await RunAsync(4 * Second);
        Assert.False(_gates.Entities.IsOpen);
        await RunAsync(6 * Second);

        Assert.True(_gates.Entities.IsOpen);
    }

    [Fact]
    public async Task A_member_shortens_its_own_lease_before_the_others_can_learn_of_that()
    {
        await RunAsync(15 * Second, delay: 2 * Second);
        Assert.Equal(AdaptiveTimeout.LongestLease, _renewer.Roster!.RowOf(Self).Terms.Lease);
        while (_renewer.Times.Lease > AdaptiveTimeout.ShortestLease)
            await RunAsync(AdaptiveTimeout.Interval);

        _world.Elapsed += AdaptiveTimeout.ShortestLease;

        Assert.False(_gates.Entities.IsOpen);
    }

    [Fact]
    public async Task No_command_that_is_cut_short_changes_the_roster()
    {
        var command = new RosterCommand(RosterAction.Resign, Other, Other) { Members = [Self] }.ToCommand();
        for (var length = 1; length < command.Length; length++)
            Assert.Equal(Outcome.Failed, (await _journal.TrySubmitAsync(command.AsMemory(0, length))).Outcome);

        await RunAsync(Second);

        Assert.Empty(_renewer.Roster!.Verdicts);
    }

    private static AppliedGroup JournalAt(int level)
    {
        var journal = new AppliedGroup(new JournalMachine());
        journal.RaiseLevel(level);
        return journal;
    }

    private Task<GroupReply> EnrolAsync(string run, params string[] members) => _journal.TrySubmitAsync(
        new RosterCommand(RosterAction.Announce, run, run) { Terms = new Terms(1, Second, 3 * Second, []), Members = members }.ToCommand());

    private void HalfJoin(MemberStatus status)
    {
        _world.Members[Self] = new SeenMember(HasCall: true, status);
        _world.Members[Contact] = new SeenMember(HasCall: true, MemberStatus.Down, JoinAck.Given);
        _world.Members[Other] = new SeenMember(HasCall: true, Ack: JoinAck.Missing);
    }

    private void AssertOnlyRowsWithLeases(params string[] runs)
    {
        Assert.Equal(runs, _renewer.Roster!.Rows.Keys);
        Assert.All(_renewer.Roster.Rows.Values, row => Assert.Equal(0, row.Suspicion));
    }

    /// <summary>Null when the member still runs after five minutes.</summary>
    private int? SecondsUntilEnd()
    {
        var start = _world.Elapsed;
        while (!_renewer.HasEnded && _world.Elapsed - start < 300 * Second)
        {
            _world.Elapsed += AdaptiveTimeout.Interval;
            _renewer.Tick(poolWaits: false, hasDebugger: false);
        }

        return _renewer.HasEnded ? (int)(_world.Elapsed - start).TotalSeconds : null;
    }

    /// <summary>Runs while these runs read the roster too.</summary>
    private async Task RunBesideAsync(string[] runs, int seconds)
    {
        for (var end = _world.Elapsed + (seconds * Second); _world.Elapsed < end;)
        {
            foreach (var key in runs.Select(RosterQuery.KeyOf))
                await _journal.TryQueryAsync(new RosterQuery(key, Answers: _world.Elapsed.Ticks, Version: 0, Since: default).ToArray());
            await RunAsync(Second);
        }
    }

    private async Task RunAsync(TimeSpan duration, TimeSpan delay = default)
    {
        for (var end = _world.Elapsed + duration; _world.Elapsed < end; _world.Elapsed += AdaptiveTimeout.Interval)
        {
            var reply = await _journal.TryQueryAsync(_renewer.Ask());
            _world.Elapsed += delay;
            foreach (var command in _renewer.OnAnswer(reply.EnsureSuccess().Payload))
                (await _journal.TrySubmitAsync(command.ToCommand())).EnsureSuccess();
        }
    }

    private sealed class Surroundings : IMembers, IClock
    {
        public Dictionary<string, SeenMember> Members { get; } = new() { [Self] = new SeenMember(HasCall: true) };

        public IReadOnlyDictionary<string, SeenMember> All => Members;

        public TimeSpan Margin => 7 * Second;

        public RootCopy Metadata { get; set; } = RootCopy.Empty;

        public ReplicaPlacement Placement => new(() => Metadata);

        public bool HoldsJournal { get; set; }

        public HashSet<string> Unheard { get; } = [];

        public TimeSpan GossipInterval { get; set; } = Second;

        public bool WaitsForOthers { get; set; }

        public TimeSpan Elapsed { get; set; }

        public DateTimeOffset UtcNow => DateTimeOffset.UnixEpoch;

        string IMembers.Self => Self;

        public bool AreJournalQuorum(IEnumerable<string> runs) => HoldsJournal;

        public bool IsUnheard(string run) => Unheard.Contains(run);

        public TimeSpan? RefusesSince(string run) => null;
    }
}
