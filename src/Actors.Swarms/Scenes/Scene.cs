using System.Text;
using Actors.Broadcast;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.KeyValue;
using Akka.Actor;

namespace Actors.Swarms;

/// <summary>A short run that explains one case of a protocol, with the shipped actors. The pictures in the documentation are scenes.</summary>
/// <param name="Name">The name on the command line, such as <c>chain-loses-its-head</c>.</param>
/// <param name="Title">What happens, in one sentence.</param>
/// <param name="Play">Plays it into a recording.</param>
internal sealed record Scene(string Name, string Title, Action<RunRecording> Play)
{
    private static readonly TimeSpan Latency = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan Settled = TimeSpan.FromSeconds(2);

    /// <summary>All scenes.</summary>
    public static IReadOnlyList<Scene> All { get; } =
    [
        OfBroadcast("broadcast", "No crash: each member delivers the message, and passes it on once.", _ => { }),
        OfBroadcast("broadcast-sender-crashes", "The sender crashes after its first send: the recipient passes the message on, so all others deliver it.", crash => crash.AfterSends("n1", 1)),
        OfBroadcast("broadcast-recipient-crashes", "A recipient crashes before the message arrives: the others deliver it.", crash => crash.After("n3", Latency / 2)),
        OfBroadcast("broadcast-sender-and-recipient-crash", "The sender and its only recipient crash: nobody else has the message, so nobody else delivers it.", crash =>
        {
            crash.AfterSends("n1", 1);
            crash.After("n2", Latency / 2);
        }),
        OfBroadcast("broadcast-recipient-crashes-after-forwarding", "The sender crashes after its first send, and the recipient after it has passed the message on: the others deliver it.", crash =>
        {
            crash.AfterSends("n1", 1);
            crash.AfterSends("n2", 2);
        }),
        .. ByzantineScenes.All,
        LinkScene.Lossy,
        OfGroup("primary-backup", "A write: the primary sends it to all backups, and answers when all have it on disk.", Protocol.PrimaryBackup, null),
        OfGroup("view-change", "The primary crashes: a backup is elected, and answers the client's next write.", Protocol.PrimaryBackup, 0),
        OfGroup("chain", "A write runs down the chain. The tail answers, and the acknowledgements run back up.", Protocol.Chain, null),
        OfGroup("chain-loses-its-head", "The head crashes: the directory makes the next member the head.", Protocol.Chain, 0),
        OfGroup("chain-loses-its-middle", "The middle crashes: the head sends to the tail.", Protocol.Chain, 1),
        OfGroup("chain-loses-its-tail", "The tail crashes: the member before it becomes the tail, and answers.", Protocol.Chain, 2),
    ];

    /// <summary>The scene with this name. Null when there is none.</summary>
    public static Scene? Find(string name) => All.FirstOrDefault(scene => scene.Name == name);

    /// <summary>Four members, of which the first one broadcasts. Each recipient passes the message on.</summary>
    private static Scene OfBroadcast(string name, string title, Action<Crashes> plan) => new(name, title, recording =>
    {
        var wiring = new SimBroadcastOptions();
        using var simulation = new Simulation(1, wiring.Apply(new SimulationOptions { Recording = recording }));
        simulation.Network.Faults = new LinkFaults { MinDelay = Latency, MaxDelay = Latency };
        var group = new SimBroadcast(simulation, new BroadcastSettings
        {
            Id = new GroupId("scene"),
            Members = Nodes(4),
            Spec = new BroadcastSpec(Reliability.Reliable, Ordering.None, FaultModel.Omission, Dissemination.Eager),
        }, wiring);
        simulation.RunFor(Settled);
        recording.Cut();
        plan(new Crashes(simulation, group));
        group.Broadcast(new NodeId("n1"));
        simulation.RunFor(4 * Latency);
        recording.Keep(message => message.Message is Data);
        recording.Shown = [.. group.Nodes.Select(node => node.Value)];
    });

    /// <summary>Three members and a client that writes. One member may crash between two writes.</summary>
    /// <param name="crashes">The place of the member that crashes; null for none.</param>
    private static Scene OfGroup(string name, string title, Protocol protocol, int? crashes) => new(name, title, recording =>
    {
        var wiring = new SimGroupOptions();
        using var simulation = new Simulation(1, wiring.Apply(new SimulationOptions { Recording = recording }));
        simulation.Network.Faults = new LinkFaults { MinDelay = Latency, MaxDelay = Latency };
        var group = new SimGroup(simulation, new GroupSettings { Id = new GroupId("scene"), InitialMembers = Nodes(3), Protocol = protocol, StateMachine = () => new KeyValueMachine() }, wiring);
        IActorRef client = ActorRefs.Nobody;
        simulation.AddNode("client", context => client = context.ActorOf(GroupClient.Props(group.Settings.Id, group.Nodes, default, context.Peers, context.Clock, new ClientSettings()), "client"));
        simulation.RunUntil(() => !group.Primary.IsNone, TimeSpan.FromMinutes(1));
        Write("first");
        simulation.RunFor(Settled);

        recording.Cut();
        if (crashes is { } place)
        {
            var leader = group.Primary;
            simulation.Node(protocol is Protocol.Chain ? group.Nodes[place] : leader).Crash();
        }

        Write("x");
        simulation.RunFor(3 * Latency);
        KeepWrite(recording, group.Settings.Id);
        recording.Shown = ["client", .. group.Nodes.Select(node => node.Value)];

        void Write(string key)
        {
            var isDone = false;
            client.Tell(new Replication.Client.Submit(KeyValueCodec.WriteCommand(new KeyValueCommand { Op = KeyValueOp.Put, Key = Encoding.UTF8.GetBytes(key), Value = "1"u8 }), default, null, _ => isDone = true), ActorRefs.NoSender);
            simulation.RunUntil(() => isDone, TimeSpan.FromMinutes(1));
        }
    });

    /// <summary>Keeps the messages of the write, and those that change the view. The client asks several times while nobody leads: the first and the last time are kept.</summary>
    private static void KeepWrite(RunRecording recording, GroupId group)
    {
        var trail = new RequestTrail();
        recording.Keep(sent => sent.Message is ReplicationMessage message && message.Group == group && (trail.In(sent).Count > 0 || message is RequestVote { Pre: false } or Vote { Pre: false } or ViewChanged));
        var ordered = recording.Messages.FindIndex(sent => sent.Message is Append);
        var asked = recording.Messages.Where((sent, i) => sent.Message is Requests && i < ordered).ToList();
        recording.Keep(sent => sent.Message is not Requests || sent == asked[0] || sent == asked[^1]);
    }

    private static List<NodeId> Nodes(int count) => [.. Enumerable.Range(1, count).Select(i => new NodeId($"n{i}"))];

    /// <summary>The crashes of a broadcast scene.</summary>
    private sealed class Crashes(Simulation simulation, SimBroadcast group)
    {
        public void After(string node, TimeSpan time) => simulation.After(time, () => Crash(node));

        /// <summary>Crashes a node after it has sent the message so many times. The next one does not leave.</summary>
        public void AfterSends(string node, int sends) => group.Sent += message =>
        {
            if (message is Data && message.From.Node.Value == node && --sends == 0)
                Crash(node);
        };

        private void Crash(string node) => simulation.Node(new NodeId(node)).Crash();
    }
}
