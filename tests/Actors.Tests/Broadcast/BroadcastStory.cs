using Actors.Broadcast;
using Actors.Membership;
using Actors.Swarms;
using Actors.TestKit;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.BroadcastTests;

/// <summary>A simulated broadcast group for step-by-step tests. Its safety properties are checked all the time.</summary>
internal sealed class BroadcastStory : IDisposable
{
    private static int Stories;

    public BroadcastStory(BroadcastSpec spec, int nodes = 3, Func<BroadcastSettings, BroadcastSettings>? change = null, TimeSpan? latency = null, int liars = 0)
    {
        var wiring = new SimBroadcastOptions();
        Simulation = new Simulation(seed: 1, wiring.Apply());
        Liars = wiring.Liars = new Conspiracy(Simulation, [.. Enumerable.Range(1, liars).Select(N)]);
        if (latency is { } each)
            Simulation.Network.Faults = new LinkFaults { MinDelay = each, MaxDelay = each };
        var settings = new BroadcastSettings
        {
            Id = new GroupId($"story-{Interlocked.Increment(ref Stories)}"),
            Members = [.. Enumerable.Range(1, nodes).Select(N)],
            Spec = spec,
            StabilityTimeout = TimeSpan.FromHours(1),
        };
        Group = new SimBroadcast(Simulation, change?.Invoke(settings) ?? settings, wiring);
        Group.Sent = m => OnSend?.Invoke(m);
        Refused = new Refusals(Refusals.OfBroadcast, Group.Settings.Id.Value);
        Simulation.RunFor(TimeSpan.FromSeconds(2));
    }

    public Simulation Simulation { get; }

    public SimBroadcast Group { get; }

    /// <summary>The first members, if they lie. They are silent until the test lets them speak.</summary>
    public Conspiracy Liars { get; }

    /// <summary>Sees each message as it leaves.</summary>
    public Action<BroadcastMessage>? OnSend { get; set; }

    /// <summary>The refusals of this group, by reason.</summary>
    public Refusals Refused { get; }

    public IEnumerable<NodeId> Up => Simulation.Nodes.Where(node => node.IsUp).Select(node => node.Id);

    /// <summary>Marks a group as one with a state. The simulation replaces this factory with its own.</summary>
    public static IBroadcastState SomeState() => throw new InvalidOperationException("the simulation has its own state");

    public string Broadcast(int node, int bytes = 0) => Group.Broadcast(N(node), bytes)!;

    public IReadOnlyList<string> DeliveredBy(int node) => Group.DeliveredBy(N(node));

    public void Run(double seconds) => Simulation.RunFor(TimeSpan.FromSeconds(seconds));

    /// <summary>Crashes a node after it has sent this many more messages of a kind. The next one does not leave.</summary>
    public void CrashAfterSends<T>(int node, int sends) where T : BroadcastMessage
    {
        var sent = 0;
        OnSend = m =>
        {
            if (m is T && m.From.Node == N(node) && ++sent == sends)
                Simulation.Node(N(node)).Crash();
        };
    }

    /// <summary>Listens on a member from a position on.</summary>
    public void Listen(int node, long? after, Action<Delivered> listener, Action<long> refused) => Simulation.Node(N(node)).Actor(BroadcastNode.Name).Tell(
        new ForParticipant(Group.Settings.Id, new Listen(
            after,
            delivered =>
            {
                listener(delivered);
                return true;
            },
            (completeAfter, _) => refused(completeAfter))),
        Akka.Actor.ActorRefs.NoSender);

    /// <summary>Checks the properties that must hold at the end.</summary>
    public void ShouldLackNothing() => Assert.Null(Group.Checker.Lacking());

    /// <summary>Puts a message into a participant's mailbox, as if it had come from the network.</summary>
    /// <returns>A weak reference to the message's bytes, to see whether they are still held.</returns>
    public WeakReference Inject(int node, BroadcastMessage message)
    {
        var bytes = BroadcastCodec.Encode(message);
        Simulation.Node(N(node)).Actor(BroadcastNode.Name).Tell(BroadcastCodec.Decode(BroadcastCodec.Manifest(message), bytes), Akka.Actor.ActorRefs.NoSender);
        return new WeakReference(bytes);
    }

    public void Dispose()
    {
        Refused.Dispose();
        Simulation.Dispose();
    }
}
