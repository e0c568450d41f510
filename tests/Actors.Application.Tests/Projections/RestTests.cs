using Actors.Clustering;
using Actors.Hosting.Projections;
using Actors.Membership;
using Actors.Persistence.Failover;
using Actors.Persistence.Projections;
using Actors.Replication;
using Actors.Swarms;
using Actors.TestKit;
using Actors.Typed;
using Akka.Persistence.Query;

namespace Actors.Application.Tests;

/// <summary>Three simulated nodes with a journal, a projection, and the reads of fast failover.</summary>
public sealed class RestTests : IDisposable
{
    private const string Name = "counts";

    private static readonly NodeId[] Nodes = [new("n1"), new("n2"), new("n3")];
    private static readonly GroupId Journal = new("persistence");
    private static readonly GroupId SecondJournal = new("persistence-2");
    private static readonly GroupId Model = new(Name);

    private readonly Simulation _simulation = new(seed: 1, new SimGroupOptions().Apply(new SimulationOptions()));
    private readonly Dictionary<NodeId, ClusterNode> _nodes = [];
    private readonly Dictionary<NodeId, ProjectionWorker> _workers = [];
    private readonly HashSet<NodeId> _withoutWorker = [];
    private NodeId[] _journalNodes = Nodes;
    private bool _hasSecondJournal;     // only the last node holds it

    public void Dispose() => _simulation.Dispose();

    [Fact, Gate]
    public void A_cluster_at_rest_appends_no_entry_and_syncs_no_disk()
    {
        Begin();
        Write(1);
        _simulation.RunFor(TimeSpan.FromSeconds(20));
        var before = (Entries(), Syncs());

        _simulation.RunFor(2.5 * Subscription.RenewalInterval);

        Assert.Equal(before, (Entries(), Syncs()));
        Write(2);
        Assert.Equal(2, CountAfter(TimeSpan.FromSeconds(1), Nodes[0]));
    }

    [Fact, Gate]
    public void The_slices_of_a_node_that_dies_at_rest_move_after_its_silence()
    {
        Begin();
        _simulation.Node(Nodes[2]).Crash();
        _workers.Remove(Nodes[2]);

        _simulation.RunFor(ProjectionControl.Silence - (2 * ProjectionControl.BeatInterval));
        Assert.Equal(2, _workers.Values.Sum(worker => worker.Runs.Count));
        _simulation.RunFor(6 * ProjectionControl.BeatInterval);
        Assert.Equal(3, _workers.Values.Sum(worker => worker.Runs.Count));
    }

    [Fact, Gate]
    public void A_node_of_an_earlier_version_takes_no_slice_from_the_living_and_is_removed_when_it_falls_silent()
    {
        Begin();
        var turns = Turns();
        var control = new TypedGroup<ControlRequest, ControlReply>(_nodes[Nodes[0]].Connect(ProjectionControl.Group));

        Run(control.SubmitAsync(new ControlRequest.Beat(Name, "old", _workers[Nodes[0]].Parts.Shape, [])));
        _simulation.RunFor(2 * ProjectionControl.Silence);

        Assert.Equal(turns, Turns());
        var record = Run(control.QueryAsync(new ControlRequest.Look(Name))).Record!;
        Assert.Equal(["n1", "n2", "n3"], record.Workers.Select(worker => worker.Node).Order());
    }

    [Fact, Gate]
    public void The_status_says_when_the_last_node_of_a_projection_has_died_at_rest()
    {
        _withoutWorker.UnionWith(Nodes[..2]);
        Begin();
        var node = _nodes[Nodes[0]];
        var admin = new ProjectionAdmin(node.Connect(ProjectionControl.Group), node.Time);
        _simulation.Node(Nodes[2]).Crash();
        Assert.Equal(ProjectionState.Running, Run(admin.StatusAsync(Name)).Slices[0].State);

        _simulation.RunFor(ProjectionControl.Silence + ProjectionControl.BeatInterval);

        Assert.Equal("no node with this projection is up", Run(admin.StatusAsync(Name)).Slices[0].Error);
    }

    [Fact]
    public void The_lag_of_a_slice_without_a_node_is_unknown()
    {
        _withoutWorker.UnionWith(Nodes[..2]);
        Begin();
        Assert.All(Slices(), slice => Assert.Equal((TimeSpan.Zero, false), (slice.Lag, slice.IsLagUnknown)));

        _simulation.Node(Nodes[2]).Crash();
        _simulation.RunFor(TimeSpan.FromSeconds(50));

        Assert.All(Slices(), slice => Assert.True(slice.IsLagUnknown));
    }

    [Fact]
    public void The_lag_is_unknown_while_the_journal_cannot_be_read_and_zero_again_afterwards()
    {
        _journalNodes = [Nodes[2]];
        _withoutWorker.Add(Nodes[2]);
        Begin();
        var cut = _simulation.Network.Isolate(Nodes[2]);

        for (var seconds = 10; seconds <= 50; seconds += 10)
        {
            _simulation.RunFor(TimeSpan.FromSeconds(10));
            Assert.All(Slices(), slice => Assert.True(slice.IsLagUnknown, $"after {seconds} s: {slice}"));
        }

        cut.End();
        _simulation.RunFor(TimeSpan.FromSeconds(30));
        Assert.All(Slices(), slice => Assert.Equal((TimeSpan.Zero, false), (slice.Lag, slice.IsLagUnknown)));
    }

    [Fact]
    public void New_events_of_one_journal_group_do_not_hide_that_another_is_cut_off()
    {
        var silence = TimeSpan.FromSeconds(7);
        _hasSecondJournal = true;
        _withoutWorker.Add(Nodes[2]);
        Begin();
        Run(JournalAt(_nodes[Nodes[0]]).FoundAsync(2, isSeparate: true));
        _simulation.RunFor(silence);
        _simulation.Network.Isolate(Nodes[2]);
        _simulation.RunFor(silence);
        Assert.Empty(KnownLags());

        var timestamp = BitConverter.GetBytes(_nodes[Nodes[0]].Time.GetUtcNow().UtcTicks);
        _ = JournalAt(_nodes[Nodes[0]]).WriteAsync("cart", 1, [(timestamp, [])]);
        _simulation.RunUntil(() => KnownLags().Any(), TimeSpan.FromSeconds(2));

        Assert.InRange(KnownLags().Single(), silence, 2 * silence);

        IEnumerable<TimeSpan> KnownLags() => _workers.Values.SelectMany(worker => worker.Runs).Select(run => run.Lag).OfType<TimeSpan>();
    }

    [Fact, Gate]
    public void A_busy_projection_commits_seldom_until_a_caller_waits_for_it()
    {
        Begin();
        var journal = JournalAt(_nodes[Nodes[0]]);
        var written = 0;
        Load(TimeSpan.FromSeconds(1));

        var calm = Load(TimeSpan.FromSeconds(1));
        var waits = Enumerable.Range(written - 20, 10)
            .Select(id => ProjectionWait.RunAsync(_workers[Nodes[1]].Parts, $"cart-{id}", TimeSpan.FromSeconds(10), default)).ToList();
        var awaited = Load(TimeSpan.FromSeconds(1));
        Load(FeedPace.Hurry);

        Assert.All(waits, wait => Assert.True(wait.IsCompletedSuccessfully));
        Assert.InRange(calm, 3 * 3, 3 * 12);
        Assert.InRange(awaited, 3 * calm, long.MaxValue);
        Assert.InRange(Load(TimeSpan.FromSeconds(1)), 1, awaited / 3);

        // Returns the commits of the three slices.
        long Load(TimeSpan time)
        {
            var before = Commits();
            for (var step = 0; step < time.TotalMilliseconds; step++)
            {
                var timestamp = BitConverter.GetBytes(journal.Time.GetUtcNow().UtcTicks);
                _ = journal.WriteAsync($"cart-{written++}", 1, [(timestamp, [])]);
                _ = journal.WriteAsync($"cart-{written++}", 1, [(timestamp, [])]);
                _simulation.RunFor(TimeSpan.FromMilliseconds(1));
            }

            return Commits() - before;
        }

        long Commits() => Run(_nodes[Nodes[0]].Replication.StatusAsync(TimeSpan.FromSeconds(1)))
            .Where(replica => replica.Group == Model).Max(replica => replica.LastIndex);
    }

    private IReadOnlyList<SliceStatus> Slices()
    {
        var node = _nodes[Nodes[0]];
        return Run(new ProjectionAdmin(node.Connect(ProjectionControl.Group), node.Time).StatusAsync(Name)).Slices;
    }

    private void Begin()
    {
        _simulation.Network.ReplicaName = _ => ReplicationNode.Name;
        foreach (var node in Nodes)
            _simulation.AddNode(node.Value, Start);
        _simulation.RunFor(TimeSpan.FromSeconds(20));
    }

    private T Run<T>(Task<T> task)
    {
        _simulation.RunUntil(() => task.IsCompleted, TimeSpan.FromSeconds(30));
        return task.Result;
    }

    private List<Turn> Turns() => [.. _workers.Values.SelectMany(worker => worker.Runs).Select(run => run.Turn)];

    private long Syncs() => Nodes.Sum(node => _simulation.Node(node).Disk.Syncs);

    private long Entries() => Run(_nodes[Nodes[0]].Replication.StatusAsync(TimeSpan.FromSeconds(1))).Sum(status => status.LastIndex);

    private void Write(long number)
    {
        var node = _nodes[Nodes[0]];
        var write = JournalAt(node).WriteAsync("cart", number, [(new byte[1], [])]);
        _simulation.RunUntil(() => write.IsCompletedSuccessfully, TimeSpan.FromSeconds(30));
    }

    private long CountAfter(TimeSpan time, NodeId node)
    {
        _simulation.RunFor(time);
        return Run(new TypedGroup<string, long>(_nodes[node].Connect(Model)).QueryAsync(EventCounter.Ask));
    }

    private static JournalClient JournalAt(ClusterNode node) => new(node.Connect(Journal), node.Time, TimeSpan.FromSeconds(10));

    private static GroupSettings Group(GroupId id, Func<IStateMachine> machine) =>
        new GroupSettings { Id = id, InitialMembers = Nodes, StateMachine = machine }.Validated();

    private void Start(SimNodeContext context)
    {
        var parts = SimParts.Of(context, Nodes) with { Disk = SimParts.DiskOf(_simulation, context) };
        var second = Group(SecondJournal, () => new JournalMachine()) with { InitialMembers = [Nodes[2]], MinInView = 1 };
        GroupSettings[] further = _hasSecondJournal ? [second] : [];
        var node = _nodes[context.Id] = new DiskNode(parts,
        [
            Group(Journal, () => new JournalMachine()) with
            {
                InitialMembers = _journalNodes,
                MinInView = Math.Min(2, _journalNodes.Length),
            },
            Group(Model, () => new EventCounter()),
            Group(ProjectionControl.Group, () => new ProjectionControl { Time = parts.Time }),
            .. further,
        ]);
        var client = JournalAt(node);
        KeptEventExpiry.Start(client, TimeSpan.FromHours(1), node.Jobs, node.Time);
        var reader = node.SeparateClientOf(Journal, "roster", new ClientSettings());
        var query = new RosterQuery(RosterQuery.KeyOf(context.Id.Value), Answers: 0, Version: -1, Since: default).ToArray();
        node.Jobs.Repeat("read the roster", TimeSpan.FromMilliseconds(200), _ => reader.ReadAsync(query, TimeSpan.FromSeconds(1)));
        if (_withoutWorker.Contains(context.Id))
            return;

        var clients = further.Select(group => new JournalClient(node.Connect(group.Id), node.Time, TimeSpan.FromSeconds(10)));
        var (journal, news) = (new JournalGroups([client, .. clients], "groups"), new JournalNews(client, node.Jobs));
        var projection = new ProjectionParts
        {
            Name = Name,
            Node = context.Id.Value,
            Source = Source.All,
            Settings = new ProjectionSettings { Slices = 3 },
            Control = node.Connect(ProjectionControl.Group),
            Target = ((IProjection)new EventCounter()).TargetIn(node.Connect(Model)),
            Journal = Task.FromResult(journal),
            FindJournal = () => new(journal),
            KeepsDeletedEventsFor = TimeSpan.FromHours(1),
            NewsOf = _ => news,
            Decode = (stored, _, offset) => [new EventEnvelope(offset, stored.Id, stored.Number, "", 0, [])],
            Time = node.Time,
            Random = context.Random,
        };
        _workers[context.Id] = new ProjectionWorker(projection, node.Jobs);
        _workers[context.Id].Start();
    }
}
