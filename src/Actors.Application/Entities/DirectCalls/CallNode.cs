using Actors.Flow;
using Actors.Persistence;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Akka.Remote.Transport;

namespace Actors.Calls;

/// <summary>What the routes of one process share.</summary>
internal sealed class CallNode(ExtendedActorSystem system, Transport? transport, CallTable table, NodeCredit credit)
{
    private const string Detector = "akka.remote.transport-failure-detector";

    private long _lastSequence;

    public ExtendedActorSystem System => system;

    public UniqueAddress Self { get; } = Cluster.Get(system).SelfUniqueAddress;

    public CallPayloads Payloads { get; } = new(system);

    public CallTable Table => table;

    public ILoggingAdapter Log { get; } = Logging.GetLogger(system, typeof(EntityRef));

    public NodeCredit Credit => credit;

    public TellLimit Tells => field ??= new(system.Settings.Config, Log);

    /// <summary>A connection counts as broken when Akka.Remote would say so of its own.</summary>
    public TimeSpan SilenceLimit { get; } = system.Settings.Config.GetTimeSpan($"{Detector}.acceptable-heartbeat-pause");

    /// <summary>The actor that gets the frames which take Akka.Remote, on this node or another one.</summary>
    public static ActorPath DetoursAt(Address node) => new RootActorPath(node) / "temp" / "call-frames";

    /// <exception cref="InvalidAssociationException">The other process cannot be reached.</exception>
    public Task<AssociationHandle> ConnectAsync(Address to) =>
        transport?.Associate(to) ?? throw new InvalidAssociationException("the application has replaced the transport of Akka.Remote");

    /// <summary>All routes share the count, so a new route to the same address does not begin again.</summary>
    public long NextSequence() => Interlocked.Increment(ref _lastSequence);
}
