using Actors.Clustering;
using Actors.Hosting.Monitoring;
using Actors.Membership;
using Actors.Persistence.Failover;
using Actors.Replication;
using Actors.TestKit;
using Actors.Timing;

namespace Actors.Persistence.Tests;

/// <summary>One renewer and the journal's state machine, step by step.</summary>
public sealed class LeaseRenewerTests
{
    private const string Self = "akka.tcp://shop@a:1#1", Other = "akka.tcp://shop@b:1#2";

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
        _world.Members[Other] = new SeenMember(HasCall: false, IsJoining: false);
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

        for (var answers = 0; answers < 30; answers++)
        {
            await _journal.QueryAsync(new RosterQuery(RosterQuery.KeyOf(Other), answers, Version: 0, Since: default).ToArray());
            await RunAsync(Second);
        }

        Assert.Equal((holdsJournal, holdsJournal ? null : Other), (_gates.Singletons.IsOpen, _renewer.YieldedTo));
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
            await _journal.SubmitAsync(new RosterCommand(RosterAction.Resign, run, run).ToCommand());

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
            Assert.Equal(Outcome.Failed, (await _journal.SubmitAsync(command.AsMemory(0, length))).Outcome);

        await RunAsync(Second);

        Assert.Empty(_renewer.Roster!.Verdicts);
    }

    private static AppliedGroup JournalAt(int level)
    {
        var journal = new AppliedGroup(new JournalMachine());
        journal.RaiseLevel(level);
        return journal;
    }

    private Task<GroupReply> EnrolAsync(string run) => _journal.SubmitAsync(
        new RosterCommand(RosterAction.Announce, run, run) { Terms = new Terms(1, Second, 3 * Second, []) }.ToCommand());

    private async Task RunAsync(TimeSpan duration, TimeSpan delay = default)
    {
        for (var end = _world.Elapsed + duration; _world.Elapsed < end; _world.Elapsed += AdaptiveTimeout.Interval)
        {
            var reply = await _journal.QueryAsync(_renewer.Ask());
            _world.Elapsed += delay;
            foreach (var command in _renewer.OnAnswer(reply.EnsureSuccess().Payload))
                (await _journal.SubmitAsync(command.ToCommand())).EnsureSuccess();
        }
    }

    private sealed class Surroundings : IMembers, IClock
    {
        public Dictionary<string, SeenMember> Members { get; } = new() { [Self] = new SeenMember(HasCall: true, IsJoining: false) };

        public IReadOnlyDictionary<string, SeenMember> All => Members;

        public TimeSpan Margin => 7 * Second;

        public RootCopy Metadata { get; set; } = RootCopy.Empty;

        public ReplicaPlacement Placement => new(() => Metadata);

        public bool HoldsJournal { get; set; }

        public TimeSpan Elapsed { get; set; }

        public DateTimeOffset UtcNow => DateTimeOffset.UnixEpoch;

        string IMembers.Self => Self;

        public bool IsUnheard(string run) => false;

        public TimeSpan? RefusesSince(string run) => null;
    }
}
