using System.Security.Cryptography;
using Actors.Membership;
using Actors.Storage;
using Actors.Timing;
using Actors.Wire;
using Akka.Actor;

namespace Actors.Delivery;

/// <summary>Creates the reliable links of one actor system: senders for producers, and receivers for consumers.</summary>
/// <remarks>
/// The system's configuration must include <see cref="ActorsConfig.Default"/>. <c>docs/messaging/reliable-links.md</c> says what a link
/// promises and assumes.
/// </remarks>
public sealed class ReliableDelivery
{
    private readonly ActorSystem _system;
    private readonly DeliveryEnvironment _environment;

    /// <summary>Links that keep unsettled messages in memory only.</summary>
    public ReliableDelivery(ActorSystem system) : this(system, store: null, SystemClock.Instance)
    {
    }

    /// <summary>Links with a durable outbox and inbox in <paramref name="store"/>. Nothing else may write to that store.</summary>
    public ReliableDelivery(ActorSystem system, IStore store)
        : this(system, store ?? throw new ArgumentNullException(nameof(store)), SystemClock.Instance)
    {
    }

    internal ReliableDelivery(ActorSystem system, IStore? store, IClock clock)
    {
        ArgumentNullException.ThrowIfNull(system);
        _system = system;
        RefusedPeers.Survive(system);
        _environment = new DeliveryEnvironment(new SystemPeers((ExtendedActorSystem)system), clock, new CryptoRandom());
        if (store is null)
            return;
        var writer = system.ActorOf(StoreWriter.Props(store, clock).WithDispatcher(ActorsConfig.StoreDispatcher));
        _environment = _environment with { Store = new DeliveryStore(store, writer) };
    }

    /// <summary>Starts the actor that receives for the local actor <paramref name="consumer"/>. Senders reach it at <c>user/</c><paramref name="name"/>.</summary>
    /// <remarks>The receiver stops after its consumer. A new one with the same name then gets the unsettled messages.</remarks>
    /// <param name="name">The name of the receiver. With a store, also the name of its inbox.</param>
    /// <param name="consumer">Gets the messages as the producers sent them. With level processed, the first message that it tells to the <c>Sender</c> of a
    /// message is the reply to that message.</param>
    /// <param name="codec">The same codec as the senders use.</param>
    /// <param name="settings">The same settings as the senders use. Null for the defaults.</param>
    /// <exception cref="ArgumentException">A setting is out of range, or the name is not valid.</exception>
    public IActorRef Receiver(string name, IActorRef consumer, IPayloadCodec codec, DeliverySettings? settings = null)
    {
        ArgumentNullException.ThrowIfNull(consumer);
        ArgumentNullException.ThrowIfNull(codec);
        return _system.ActorOf(DeliveryReceiver.Props(new NodeId(name).Value, consumer, codec, (settings ?? new DeliverySettings()).Validated(), _environment), name);
    }

    /// <summary>Starts the actor that sends to a receiver. Tell it a message, or a <see cref="Send"/> to learn the result.</summary>
    /// <remarks>Of two senders with one name, the later one wins, and the earlier one ends. See <see cref="UniqueSenderName"/>.</remarks>
    /// <param name="origin">The name of the sender, unique among all senders to that receiver. With a store, also the name of its outbox.</param>
    /// <param name="receiver">The receiver's path, such as <c>akka.tcp://shop@10.0.0.2:4051/user/orders</c> or <c>akka://shop/user/orders</c>. The receiver may
    /// start later.</param>
    /// <param name="codec">Converts the messages. Messages that it does not take are refused.</param>
    /// <param name="settings">They need a <see cref="DeliverySettings.Level"/>, unless the guarantee is at most once.</param>
    /// <exception cref="ArgumentException">A setting is missing or out of range, or the name or the path is not valid.</exception>
    public IActorRef Sender(string origin, string receiver, IPayloadCodec codec, DeliverySettings? settings = null)
    {
        ArgumentNullException.ThrowIfNull(codec);
        if (SystemPeers.Parse(receiver) is null)
            throw new ArgumentException($"delivery: '{receiver}' is not the path of an actor, such as akka.tcp://shop@10.0.0.2:4051/user/orders");
        var validated = (settings ?? new DeliverySettings()).ValidatedForSender();
        var actor = _system.ActorOf(DeliverySender.Props(new NodeId(origin), receiver, codec, validated, _environment), origin);
        return new SenderRef((IInternalActorRef)actor);
    }

    /// <summary>A name for <see cref="Sender"/> that differs in each process: <paramref name="name"/> with a suffix.</summary>
    /// <remarks>
    /// Without a store, the suffix follows from the address of the actor system. With one, it is random, and an outbox that the store
    /// already has keeps its name, with or without a suffix.
    /// </remarks>
    /// <exception cref="ArgumentException">The name is not valid, or has more than 50 characters.</exception>
    public string UniqueSenderName(string name) =>
        SenderNames.Unique(name, ((ExtendedActorSystem)_system).Provider.DefaultAddress, _environment.Store?.Store);

    /// <summary>The key in <see cref="Table.State"/> under which the consumer of the receiver <paramref name="name"/> keeps its own <paramref name="key"/>; see <see cref="Processed"/>.</summary>
    public static byte[] StateKey(string name, ReadOnlySpan<byte> key) => DeliveryKeys.State(name, key);

    /// <summary>A cryptographic random source: incarnations and sessions must not repeat and must not be guessable.</summary>
    private sealed class CryptoRandom : Random
    {
        public CryptoRandom() : base(0)
        {
        }

        public override long NextInt64() => (long)(Word() >> 1);

        public override long NextInt64(long minValue, long maxValue) => minValue + (long)(Word() % (ulong)(maxValue - minValue));

        public override double NextDouble() => (Word() >> 11) * (1.0 / (1UL << 53));

        private static ulong Word()
        {
            Span<byte> bytes = stackalloc byte[8];
            RandomNumberGenerator.Fill(bytes);
            return BitConverter.ToUInt64(bytes);
        }
    }
}
