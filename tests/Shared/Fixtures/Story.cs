using System.Text;
using System.Threading.Channels;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Swarms;
using Actors.TestKit;
using Akka.Actor;

namespace Actors.Tests.ReplicationTests;

/// <summary>An answer that may not have arrived yet.</summary>
internal sealed class Answer(Func<TimeSpan> now)
{
    private readonly TimeSpan _asked = now();

    public GroupReply? Reply { get; private set; }

    public TimeSpan Took { get; private set; }

    public bool HasCome => Reply is not null;

    public Outcome Outcome => Reply!.Value.Outcome;

    public void Complete(GroupReply reply)
    {
        Assert.Null(Reply);
        (Reply, Took) = (reply, now() - _asked);
    }
}

/// <summary>A simulated group with clients on its nodes. A test controls it step by step, and the group's invariants are checked all the time.</summary>
internal sealed class Story : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly SimGroup _group;

    /// <param name="nodes">The initial members.</param>
    /// <param name="change">Changes the default settings.</param>
    /// <param name="spares">The number of nodes that have a replica but do not belong to the group.</param>
    /// <param name="directoryNodes">The number of members of the directory, if the group needs one.</param>
    /// <param name="hesitations">The share of queries in which a replica that reads by a lease pauses for a while.</param>
    /// <param name="levelKnown">The group level that the program of a node knows in its present run; by default the newest.</param>
    /// <param name="wiring">Can replace the state machine.</param>
    /// <param name="logLevel">Akka's level.</param>
    public Story(
        int nodes, Func<GroupSettings, GroupSettings>? change = null, int spares = 0, int directoryNodes = 3, double hesitations = 0, Func<SimNodeContext, int>? levelKnown = null,
        SimGroupOptions? wiring = null, string logLevel = "WARNING")
    {
        wiring ??= new SimGroupOptions();
        var trace = new SimulationOptions { TraceFile = Environment.GetEnvironmentVariable("STORY_TRACE") };     // the file gets the steps of a failing story
        Simulation = new Simulation(seed: 1, wiring.Apply(trace with { LogLevel = logLevel }));
        Simulation.HintFaults = new HintFaults { Missing = 1 };     // membership events are missing unless a story needs them, so the group's own heartbeats must be enough
        var settings = new GroupSettings
        {
            Id = new GroupId("story"),
            InitialMembers = [.. Enumerable.Range(1, nodes).Select(i => new NodeId($"n{i}"))],
            MinInView = Math.Min(2, nodes),
            StateMachine = () => new KeyValueMachine(),
            StateFlushInterval = TimeSpan.FromMilliseconds(100),        // a story is short, and the log is cut only after a flush
        };
        _group = new SimGroup(Simulation, change?.Invoke(settings) ?? settings, wiring, started: null, spares, directoryNodes, levelKnown) { Hesitations = hesitations };
        var invariants = wiring.Observer;
        wiring.Observer = message =>
        {
            invariants(message);
            Messages?.Invoke(message);
        };
    }

    public Simulation Simulation { get; }

    public GroupSettings Settings => _group.Settings;

    public Epoch Epoch => _group.Epoch;

    /// <summary>Called with every message that leaves a node.</summary>
    public Action<ReplicationMessage>? Messages { get; set; }

    public NodeId Primary => _group.Primary;

    public NodeId Backup => Backups[0];

    public IReadOnlyList<NodeId> Backups => [.. _group.Nodes.Where(n => n != Primary)];

    public SimNode Node(NodeId id) => Simulation.Node(id);

    /// <summary>Waits for the first primary and for a write that it answers.</summary>
    public Story Begin()
    {
        Simulation.RunUntil(() => !Primary.IsNone, Patience);
        Assert.Equal(Outcome.Ok, Ended(Put(Primary, "begin", "1")).Outcome);
        return this;
    }

    public Answer Put(NodeId at, string key, string value, string token = "", TimeSpan? timeout = null) =>
        Submit(at, new KeyValueCommand { Op = KeyValueOp.Put, Key = Encoding.UTF8.GetBytes(key), Value = Encoding.UTF8.GetBytes(value) }, token, timeout);

    public Answer Delete(NodeId at, string key) =>
        Submit(at, new KeyValueCommand { Op = KeyValueOp.Delete, Key = Encoding.UTF8.GetBytes(key) }, "", null);

    public Answer Increment(NodeId at, string key, string token = "") =>
        Submit(at, new KeyValueCommand { Op = KeyValueOp.Increment, Key = Encoding.UTF8.GetBytes(key), Delta = 1 }, token, null);

    public Answer Get(NodeId at, string key, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null)
    {
        var answer = new Answer(() => Simulation.Now);
        _group.ClientOn(at)(new Query(KeyValueCodec.WriteQuery(new KeyValueQuery { Op = KeyValueOp.Get, Key = Encoding.UTF8.GetBytes(key) }), mode, timeout, answer.Complete));
        return answer;
    }

    public Answer Ask(NodeId at, ReadOnlyMemory<byte> query, ReadMode mode)
    {
        var answer = new Answer(() => Simulation.Now);
        _group.ClientOn(at)(new Query(query, mode, null, answer.Complete));
        return answer;
    }

    public string? Value(Answer got)
    {
        var result = KeyValueCodec.ReadGetReply(Ended(got).Reply!.Value);
        return result.Found ? Encoding.UTF8.GetString(result.Value.Span) : null;
    }

    /// <summary>The handle that an application on <paramref name="at"/> has for the group.</summary>
    public GroupHandle Handle(NodeId at) => new(Settings.Id, _group.ClientOn(at), message => ToReplica(at, message));

    /// <summary>Watches the changes of all keys through <paramref name="at"/>. The changes come into the channel.</summary>
    public ChannelReader<GroupEvent> Watch(NodeId at, long? after = null)
    {
        var channel = System.Threading.Channels.Channel.CreateUnbounded<GroupEvent>();
        ToReplica(at, new Subscribe(default, after, channel.Writer));
        return channel.Reader;
    }

    private void ToReplica(NodeId at, object message) => Node(at).Actor(ReplicationNode.Name).Tell(new ForReplica(Settings.Id, message), ActorRefs.NoSender);

    /// <summary>Waits for <paramref name="answer"/>.</summary>
    public Answer Ended(Answer answer)
    {
        Simulation.RunUntil(() => answer.HasCome, Patience);
        return answer;
    }

    /// <summary>The status of a node's own replica, even when the node is cut off.</summary>
    public ReplicaStatus Status(NodeId node) => Statuses(node).Single(s => s.Node == node);

    /// <summary>The status of all replicas that <paramref name="at"/> can reach.</summary>
    public IReadOnlyList<ReplicaStatus> Statuses(NodeId at)
    {
        IReadOnlyList<ReplicaStatus>? statuses = null;
        _group.ClientOn(at)(new CollectStatus(TimeSpan.FromMilliseconds(100), s => statuses = s));
        Simulation.RunUntil(() => statuses is not null, Patience);
        return statuses!;
    }

    /// <summary>Begins an orderly stop of a node.</summary>
    public void PrepareToStop(NodeId node, Action ready) => _group.PrepareToStop(node, ready);

    public string Transfer(NodeId at, NodeId target)
    {
        string? refusal = null;
        _group.ClientOn(at)(new Transfer(Primary, target, r => refusal = r));
        Simulation.RunUntil(() => refusal is not null, Patience);
        return refusal!;
    }

    /// <summary>
    /// Asks a member, by default the primary, to take <paramref name="node"/> into the group, or to remove it. Returns an empty text when
    /// the change is committed, or the refusal.
    /// </summary>
    public string Change(NodeId node, bool join, NodeId? member = null)
    {
        var answer = BeginChange(node, join, member);
        Simulation.RunUntil(() => answer() is not null, Patience);
        return answer()!;
    }

    /// <summary>The result gives the member's answer, or null until it has come.</summary>
    public Func<string?> BeginChange(NodeId node, bool join, NodeId? member = null)
    {
        string? refusal = null;
        _group.ClientOn(member ?? Primary)(new ChangeMembers(member ?? Primary, node, join, r => refusal = r));
        return () => refusal;
    }

    /// <summary>Asks the leader to change the group's mode. Returns an empty text, or the refusal.</summary>
    public string Change(ModeChange change, NodeId? leader = null)
    {
        var answer = BeginChange(change, leader);
        Simulation.RunUntil(() => answer() is not null, Patience);
        return answer()!;
    }

    /// <summary>The result gives the leader's answer, or null until it has come.</summary>
    public Func<string?> BeginChange(ModeChange change, NodeId? leader = null)
    {
        string? refusal = null;
        _group.ClientOn(leader ?? Primary)(new ChangeMode(leader ?? Primary, change, r => refusal = r));
        return () => refusal;
    }

    /// <summary>Lets the group go on from one replica alone. Returns an empty text, or the refusal.</summary>
    public string AcceptLoss(NodeId node, LogPosition last)
    {
        string? refusal = null;
        ToReplica(node, new AcceptLoss(last, r => refusal = r));
        Simulation.RunUntil(() => refusal is not null, Patience);
        return refusal!;
    }

    /// <summary>Lets the group go on from <paramref name="node"/> with its present log, although the others are alive.</summary>
    public void GoOnFrom(NodeId node)
    {
        _group.OnHistoriesPart();
        var own = Status(node);
        Assert.Equal("", AcceptLoss(node, new LogPosition(own.LastEpoch, own.LastIndex)));
    }

    /// <summary>Lets the directory go on from <paramref name="node"/> alone.</summary>
    public void GoOnWithDirectoryOf(NodeId node)
    {
        string? refusal = null;
        var last = new LogOnDisk(Node(node), new GroupKeys(GroupSettings.Directory)).Last.Position;
        Node(node).Actor(ReplicationNode.Name).Tell(new ForReplica(GroupSettings.Directory, new AcceptLoss(last, r => refusal = r)), ActorRefs.NoSender);
        Simulation.RunUntil(() => refusal is not null, Patience);
        Assert.Equal("", refusal);
    }

    /// <summary>Submits an operation, like an operator's client.</summary>
    public Answer Operate(NodeId at, Operation operation)
    {
        var answer = new Answer(() => Simulation.Now);
        _group.ClientOn(at)(new Submit(operation.Encode(), default, null, answer.Complete, IsOperation: true));
        return answer;
    }

    /// <summary>Waits until every node is a member again and one of them leads.</summary>
    public void Whole() => Repeatedly(() =>
    {
        var statuses = Statuses(_group.Nodes.First(n => Node(n).IsUp));
        return statuses.Count == _group.Nodes.Count && statuses.All(s => s.Members.Count == _group.Nodes.Count && s.Learners.Count == 0 && s.Role is ReplicaRole.Primary or ReplicaRole.Backup or ReplicaRole.Head or ReplicaRole.Middle or ReplicaRole.Tail);
    });

    /// <summary>Waits for a condition that may itself run the simulation, for example to ask for a status.</summary>
    public void Repeatedly(Func<bool> until)
    {
        for (var i = 0; i < 300; i++)
        {
            if (until())
                return;
            Simulation.RunFor(TimeSpan.FromMilliseconds(100));
        }

        Assert.Fail("it did not happen within 30 s");
    }

    /// <summary>A client outside the group that keeps every message.</summary>
    public RawClient Outside()
    {
        var received = new List<ReplicationMessage>();
        SimNodeContext? context = null;
        IActorRef? actor = null;
        Simulation.AddNode("outside", node =>
        {
            context = node;
            actor = SimulationTests.TestActors.Act(node, "raw", (_, message) => received.Add((ReplicationMessage)message));
        });
        return new RawClient(Simulation, Settings.Id, context!.Peers, context.Peers.AddressOf(actor!), received);
    }

    public void Dispose() => Simulation.Dispose();

    private Answer Submit(NodeId at, KeyValueCommand command, string token, TimeSpan? timeout)
    {
        var answer = new Answer(() => Simulation.Now);
        _group.ClientOn(at)(new Submit(KeyValueCodec.WriteCommand(command), Encoding.UTF8.GetBytes(token), timeout, reply =>
        {
            _group.OnAnswer(reply);
            answer.Complete(reply);
        }));
        return answer;
    }
}

/// <summary>Sends exactly the requests that a test gives, and keeps the answers.</summary>
internal sealed class RawClient(Simulation simulation, GroupId group, IPeers peers, string address, List<ReplicationMessage> received)
{
    private Requests? _last;

    public IEnumerable<Reply> Replies => received.OfType<Replies>().SelectMany(r => r.Items);

    public IEnumerable<Redirect> Redirects => received.OfType<Redirect>();

    /// <summary>Sends <paramref name="requests"/> to the run of <paramref name="to"/> that was heard last.</summary>
    public void Send(NodeId to, LogPosition session, params IReadOnlyList<Request> requests)
    {
        _last = new Requests(group, address, (_last?.Number ?? 0) + 1, session, 1, requests) { Run = RunOf(to) };
        Repeat(to);
    }

    /// <summary>Sends a copy of the last message to <paramref name="to"/>.</summary>
    public void Repeat(NodeId to) => peers.Replica(to, group).Tell(_last!, ActorRefs.NoSender);

    /// <summary>Asks for the changes after a revision, and waits for the answer.</summary>
    public Changes Poll(NodeId at, long after)
    {
        received.RemoveAll(m => m is Changes);
        peers.Replica(at, group).Tell(new AskChanges(group, address, 1, default, new EventCursor(after, 0)), ActorRefs.NoSender);
        simulation.RunUntil(() => received.Exists(m => m is Changes), TimeSpan.FromSeconds(10));
        return received.OfType<Changes>().First();
    }

    private long RunOf(NodeId node) => received.Select(m => m switch
    {
        Replies r when r.From == node => r.Run,
        Redirect r when r.From == node => r.Run,
        _ => 0,
    }).LastOrDefault(run => run != 0);

    public LogPosition Register(NodeId at)
    {
        Send(at, default, new Request(RequestKind.Register, 0, default, default));
        simulation.RunUntil(() => Replies.Any(r => r.Kind is RequestKind.Register), TimeSpan.FromSeconds(10));
        return Replies.First(r => r.Kind is RequestKind.Register).Session;
    }

    public static Request Increment(long sequence, string key) => new(
        RequestKind.Command, sequence, default, KeyValueCodec.WriteCommand(new KeyValueCommand { Op = KeyValueOp.Increment, Key = Encoding.UTF8.GetBytes(key), Delta = 1 }));
}
