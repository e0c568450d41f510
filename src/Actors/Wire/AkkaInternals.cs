using System.Collections;
using System.Collections.Immutable;
using System.Diagnostics;
using System.Reflection;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;
using Akka.Event;
using Akka.IO;
using Akka.Util;
using static Actors.Wire.AkkaGain;

namespace Actors.Wire;

/// <summary>All that the product reaches in Akka by a name that Akka does not promise. No other file looks a member of Akka up.</summary>
/// <remarks>
/// Each class is one job, and is looked up at its first use. A feature names the <c>Use</c> of each of its jobs, and
/// <see cref="AkkaCheck"/> judges these at the start. A job must still cope with an incomplete use, because a setting allows one.
/// </remarks>
internal static class AkkaInternals
{
    public const string TestedVersions = "1.5.77";

    private const string Core = "Akka";
    private const string Remote = "Akka.Remote";
    private const string Cluster = "Akka.Cluster";
    private const string Sharding = "Akka.Cluster.Sharding";

    /// <summary>Puts our queue in front of a mailbox: to pause or stop an entity, and to encode an event on its sender's thread.</summary>
    public static class MailboxAccess
    {
        public static readonly AkkaUse Use = new(Safety, "an entity may run twice or stop amid a command, and a stored state may be wrong");
        public static readonly FieldInfo? Queue = Use.WrittenField<IMessageQueue>(typeof(Mailbox), "<MessageQueue>k__BackingField");
    }

    /// <summary>Keeps a region from reporting a hand-off that has outlived its coordinator.</summary>
    public static class LateDeallocations
    {
        public static readonly AkkaUse Use = new(Safety, "an entity may run twice after a hand-off");
        public static readonly PropertyInfo? Actor = Use.Property<ActorBase>(typeof(ActorCell), "Actor");
        public static readonly FieldInfo? Coordinator = Use.WrittenField<IActorRef>(Use.Class(Sharding, "ShardRegion"), "_coordinator");
        public static readonly Type? Report = Use.Class(Sharding, "ShardCoordinator+ShardStopped");
    }

    /// <summary>Sees what a persistent actor still waits for.</summary>
    public static class PendingWrites
    {
        public static readonly AkkaUse Use = new(Safety, "an entity may stop amid a command");
        private static readonly Type? Actor = Use.Class("Akka.Persistence", "Eventsourced");
        public static readonly FieldInfo? HeldCommands = Use.Field<IStash>(Actor, "_internalStash");
        public static readonly FieldInfo? OpenWrites = Use.Field<ICollection>(Actor, "_pendingInvocations");
    }

    /// <summary>Refuses the ids that are names of a shard's own children.</summary>
    public static class ReservedIds
    {
        public const string HandOffStopper = nameof(HandOffStopper);
        public const string RememberEntitiesStore = nameof(RememberEntitiesStore);
        public const string RememberEntitiesStarter = nameof(RememberEntitiesStarter);

        public static readonly AkkaUse Use = new AkkaUse(Safety, "the id of one entity may restart its whole shard")
            .WithTexts(Sharding, HandOffStopper, RememberEntitiesStore, RememberEntitiesStarter);
        public static readonly ConstructorInfo? StartEntityAck =
            Use.Constructor(Use.Class(Sharding, "ShardRegion+StartEntityAck"), typeof(string), typeof(string));
    }

    /// <summary>Adds a plugin to a running system, to hold regions until the members have compared their entities.</summary>
    public static class RegionPlugins
    {
        public static readonly AkkaUse Use = new(Safety, "an entity may run twice among members with other numbers of shards");
        public static readonly FieldInfo? Plugins =
            Use.WrittenField<List<IActorProducerPlugin>>(typeof(ActorProducerPipelineResolver), "_plugins");
        public static readonly FieldInfo? Pipelines = Use.Field<IDictionary>(typeof(ActorProducerPipelineResolver), "_pipelines");

        /// <summary>What a member without entities loses.</summary>
        public static readonly AkkaUse ForStandby = Use.As(Speed, "entities of other members may wait for this one");
    }

    /// <summary>Asks other members for the actors that sharding needs there.</summary>
    public static class ShardingActors
    {
        public const string Coordinator = nameof(Coordinator);
        public const string RoleReplicator = "Replicator";
        public const string Replicator = "replicator";

        /// <summary>The beginnings of their persistence ids. With others, a rebuild would stop for their deleted events.</summary>
        public const string ShardIdPrefix = "/sharding/";
        public const string CoordinatorIdPrefix = "/system/sharding/";

        public static readonly AkkaUse Use = new AkkaUse(Speed, "the health check of entities may blame a member wrongly")
            .WithTexts(Sharding, Coordinator, RoleReplicator, Replicator);
    }

    /// <summary>Holds the last step of a join, until the journal allows it and the other members answer.</summary>
    public static class Joins
    {
        public const string Daemon = "/system/cluster/core/daemon";
        public const string HeartbeatReceiver = "heartbeatReceiver";

        public static readonly AkkaUse Use = new AkkaUse(Safety, "a restarted node may found a second Akka cluster")
            .WithTexts(Cluster, "cluster", "core", "daemon", HeartbeatReceiver);
        public static readonly Type? JoinTo = Use.Class(Cluster, "ClusterUserAction+JoinTo");
        public static readonly PropertyInfo? Target = Use.Property<Address>(JoinTo, "Address");
    }

    /// <summary>Lets system messages survive a failed connection attempt.</summary>
    public static class Reconnects
    {
        public static readonly AkkaUse Use = new(Safety, "death watch may be wrong after a partition");
        public static readonly Type? Endpoint = Use.Class(Remote, "ReliableDeliverySupervisor");
        public static readonly PropertyInfo? PeerUid = Use.Property<int?>(Endpoint, "Uid");
        public static readonly MethodInfo? OwnStrategy = Use.Method<SupervisorStrategy>(Endpoint, "SupervisorStrategy");
        public static readonly MethodInfo? SetStrategy = Use.Setter<SupervisorStrategy>(typeof(Props), "SupervisorStrategy");
        public static readonly Type? Failure = Use.Class(Remote, "InvalidAssociation");
        public static readonly PropertyInfo? Quarantine = Use.Property<object>(Failure, "DisassociationInfo");
    }

    /// <summary>The first defence against the shutdown that Akka's transport begins after a failed TLS handshake.</summary>
    public static class HandshakeErrors
    {
        public const string Line = "TLS handshake failed on channel ";
        public const string Source = "TcpClientHandler";

        public static readonly AkkaUse Use = new AkkaUse(Safety, "a failed TLS handshake may end the actor system")
            .WithTexts(Remote, Line).WithClasses(Remote, $"Transport.DotNetty.{Source}");
        public static readonly MethodInfo? SetLevel = Use.Setter<LogLevel>(typeof(LoggingBus), "LogLevel");
    }

    /// <summary>The second defence, which takes that shutdown back.</summary>
    public static class HandshakeShutdowns
    {
        public static readonly AkkaUse Use = new(Safety, "a failed TLS handshake may end the actor system");
        public static readonly Type? Reason = Use.Class(Remote, "Transport.DotNetty.TlsHandshakeFailureReason");
        public static readonly FieldInfo? Log = Use.WrittenField<ILoggingAdapter>(typeof(CoordinatedShutdown), "<Log>k__BackingField");
        public static readonly FieldInfo? Start =
            Use.Field<AtomicReference<CoordinatedShutdown.Reason>>(typeof(CoordinatedShutdown), "_runStarted");
    }

    /// <summary>Finds the messages in which a peer names the type of an exception.</summary>
    public static class ExceptionMessages
    {
        public const string Message = $"{Remote}.{MessageName}";
        public const string FailureManifest = "STF";

        private const string MessageName = "Serialization.Proto.Msg.ExceptionData";

        public static readonly AkkaUse Use = new AkkaUse(Safety, "a peer may have an object of any type created")
            .WithClasses(Remote, MessageName).WithTexts(Remote, FailureManifest);
    }

    /// <summary>Sets the name under which an exception travels.</summary>
    public static class TypeNames
    {
        public static readonly AkkaUse Use = new(Speed, "a node of the last release cannot read the failures of this node's entities");
        public static readonly FieldInfo? Known =
            Use.Field<IDictionary<Type, string>>(typeof(Akka.Util.TypeExtensions), "ShortenedTypeNames");
    }

    /// <summary>Tells a message from a stored value, by the namespace of the actor that converts it.</summary>
    public static class Converters
    {
        public const string OfMessages = Remote;
        public const string OfChunks = "Akka.Delivery.Internal";

        public static readonly AkkaUse Use = new AkkaUse(Safety, "a peer may have an object of any type created")
            .WithClasses(Remote, "EndpointReader", "EndpointWriter")
            .WithClasses(Core, "Delivery.Internal.ConsumerController`1", "Delivery.Internal.ProducerController`1");
    }

    /// <summary>Starts the node and an import before the application's own actors.</summary>
    public static class StartOrder
    {
        public static readonly AkkaUse Use = new(Safety, "actors may start before the journal has their events");
        private static readonly Type? List =
            Use.Class("Akka.Hosting", "ActorStarter") is { } starter ? typeof(List<>).MakeGenericType(starter) : null;
        public static readonly FieldInfo? Starters =
            Use.Field(Use.Class("Akka.Hosting", "AkkaConfigurationBuilder"), "_actorStarters", List);
    }

    /// <summary>Lets the timers of the cluster and of sharding tick early.</summary>
    public static class EarlyTicks
    {
        public static readonly AkkaUse Use = new AkkaUse(Speed, "a failover takes some seconds longer")
            .WithTexts(Cluster, "cluster", "core", "daemon");
        public static readonly PropertyInfo? Gossip =
            Use.Property<object>(Use.Class(Cluster, "InternalClusterAction+GossipTick"), "Instance");
        public static readonly PropertyInfo? LeaderActions =
            Use.Property<object>(Use.Class(Cluster, "InternalClusterAction+LeaderActionsTick"), "Instance");
        public static readonly FieldInfo? Retry = Use.Field<object>(Use.Class(Sharding, "ShardRegion+Retry"), "Instance");
    }

    /// <summary>Repeats the messages of a hand-off.</summary>
    public static class HandOffRepeats
    {
        public static readonly AkkaUse Use = new AkkaUse(Speed, "a lost message of a hand-off costs handoff-timeout")
            .WithTexts(Sharding, ReservedIds.HandOffStopper);
        public static readonly Type? Worker = Use.Class(Sharding, "ShardCoordinator+RebalanceWorker");
        public static readonly FieldInfo? Shard = Use.Field<string>(Worker, "_shard");
        public static readonly FieldInfo? Region = Use.Field<IActorRef>(Worker, "_shardRegionFrom");
        public static readonly FieldInfo? Remaining = Use.Field<ISet<IActorRef>>(Worker, "_remaining");
        public static readonly ShardMessage Begin = new(Use, "BeginHandOff");
        public static readonly ShardMessage HandOff = new(Use, "HandOff");
    }

    /// <summary>Repeats a write of a coordinator's state.</summary>
    public static class StateWrites
    {
        public const string KeySuffix = "CoordinatorState";

        public static readonly AkkaUse Use = new AkkaUse(Speed, "a lost write of a coordinator costs updating-state-timeout")
            .WithTexts(Sharding, KeySuffix);
        public static readonly Type? Writer = Use.Class("Akka.DistributedData", "WriteAggregator");
        public static readonly FieldInfo? Key = Use.Field(Writer, "_key", Use.Class("Akka.DistributedData", "IKey"));
        public static readonly FieldInfo? Write = Use.Field<object>(Writer, "_write");
        public static readonly FieldInfo? Remaining = Use.Field<IImmutableSet<Address>>(Writer, "Remaining");
    }

    /// <summary>Takes the calls of entities out of Akka.Remote, and keeps their order in a hand-off.</summary>
    public static class DirectSends
    {
        private const string Loss = "calls of entities go by Akka.Remote, which is slower";

        public static readonly AkkaUse Use = new(Speed, Loss);
        public static readonly FieldInfo? Endpoints = Use.WrittenField<IActorRef>(Use.Class(Remote, "Remoting"), "_endpointManager");
        public static readonly Type? Send = Use.Class(Remote, "EndpointManager+Send");
        public static readonly PropertyInfo? Message = Use.Property<object>(Send, "Message");
        public static readonly PropertyInfo? Recipient = Use.Property<IActorRef>(Send, "Recipient");
        public static readonly ShardMessage Begin = new(Use, "BeginHandOff");
        public static readonly ShardMessage Ack = new(Use, "BeginHandOffAck");
        public static readonly ShardMessage HandOff = new(Use, "HandOff");

        /// <summary>For a system that runs another class in place of <c>Remoting</c>.</summary>
        public static AkkaUse WithOtherRemoting(object other) =>
            new AkkaUse(Speed, Loss).Lacking($"{other.GetType().Name}._endpointManager");
    }

    /// <summary>Reads where a region has its shards, so that an ask can pass its idle mailbox.</summary>
    public static class ShardHomeTable
    {
        public static readonly AkkaUse Use = new(Speed, "each ask of an entity takes the mailboxes of its region and its shard");
        public static readonly PropertyInfo? Actor = Use.Property<ActorBase>(typeof(ActorCell), "Actor");
        public static readonly FieldInfo? Homes =
            Use.Field<IImmutableDictionary<string, IActorRef>>(Use.Class(Sharding, "ShardRegion"), "_regionByShard");
    }

    /// <summary>Finds the messages that a shard or a region still holds at its stop.</summary>
    public static class HeldMessages
    {
        public static readonly AkkaUse Use = new(Speed, "a call that the move of a shard drops waits for its timeout");
        public static readonly PropertyInfo? Actor = Use.Property<ActorBase>(typeof(ActorCell), "Actor");
        public static readonly FieldInfo? OfShard = Use.Field<IEnumerable>(Use.Class(Sharding, "Shard"), "_messageBuffers");
        public static readonly FieldInfo? OfRegion = Use.Field<IEnumerable>(Use.Class(Sharding, "ShardRegion"), "_shardBuffers");
        public static readonly PropertyInfo? InShard = BufferIn(OfShard);
        public static readonly PropertyInfo? InRegion = BufferIn(OfRegion);

        private static PropertyInfo? BufferIn(FieldInfo? map) => Use.Property<IEnumerable<(object, IActorRef)>>(
            map?.FieldType.GetInterface(typeof(IEnumerable<>).Name)?.GenericTypeArguments[0] ?? map?.FieldType, "Value");
    }

    /// <summary>Asks a source of rotating certificates as Akka's transport does: it waits for a look-up, and logs its findings.</summary>
    public static class CertificateSources
    {
        public static readonly AkkaUse Use = new(Speed, "a rotating certificate is used later, and its faults are not logged");
        public static readonly PropertyInfo? Settings =
            Use.Property<object>(Use.Class(Remote, "Transport.DotNetty.DotNettySslSetup"), "Settings");
        public static readonly PropertyInfo? Source = Use.Property<TlsCertificateSource>(Settings?.PropertyType, "Source");
        public static readonly PropertyInfo? Role = Use.Property<Enum>(Settings?.PropertyType, "SourceRole");
        public static readonly MethodInfo? Get = Role is null ? null : Use.Method<Task<X509Certificate2>>(
            typeof(TlsCertificateSource), "GetCertificateAsync", Role.PropertyType, typeof(ILoggingAdapter));
    }

    /// <summary>Gives each run of the simulator the same random numbers and the same clock. It has no part in a real node.</summary>
    public static class SimulatedRuns
    {
        public static readonly AkkaUse Use = new(Speed, "a seed may not repeat its run");
        public static readonly FieldInfo? Seed = Use.WrittenField<int>(typeof(ThreadLocalRandom), "_seed");
        public static readonly FieldInfo? Clock = Use.Field<Stopwatch>(Use.Class(Core, "Util.MonotonicClock"), "Stopwatch");
    }

    /// <summary>A private message of sharding's coordinator that names one shard.</summary>
    public sealed class ShardMessage
    {
        private readonly Type? _type;
        private readonly ConstructorInfo? _create;
        private readonly FieldInfo? _shard;

        public ShardMessage(AkkaUse use, string name)
        {
            _type = use.Class(Sharding, $"ShardCoordinator+{name}");
            _create = use.Constructor(_type, typeof(string));
            _shard = use.Field<string>(_type, "Shard");
        }

        public object For(string shard) => _create!.Invoke([shard]);

        public string? ShardIn(object message) => message.GetType() == _type ? (string?)_shard!.GetValue(message) : null;
    }
}
