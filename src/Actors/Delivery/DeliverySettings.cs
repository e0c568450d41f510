namespace Actors.Delivery;

/// <summary>What a link promises. Exactly-once delivery does not exist: a sender that gets no ack cannot know whether the message or the ack was lost.</summary>
public enum Guarantee : byte
{
    /// <summary>Each message is sent once, and arrives at most once, in order. The sender does not learn the result.</summary>
    AtMostOnce = 1,

    /// <summary>Each message is sent until it is acknowledged. None is lost while both sides run. A message is delivered again when the receiver restarts or its consumer does not confirm.</summary>
    AtLeastOnce = 2,

    /// <summary>As at least once, but the receiver finds duplicates and answers them with the first reply. Each message takes effect once while the receiver runs. With a durable inbox, that also holds across its restarts.</summary>
    EffectivelyOnce = 3,
}

/// <summary>What an acknowledgement means.</summary>
public enum AckLevel : byte
{
    /// <summary>The receiver has the message in memory.</summary>
    Received = 1,

    /// <summary>The message is in the consumer's mailbox, in order.</summary>
    Delivered = 2,

    /// <summary>The consumer has replied. With a durable inbox, its state and the reply are on disk.</summary>
    Processed = 3,
}

/// <summary>What a sender does with a message when its buffer is full.</summary>
public enum Overflow : byte
{
    /// <summary>Producers get <see cref="SlowDown"/> when the buffer is more than half full, and <see cref="GoOn"/> when it is at most a quarter full. Messages for which there is no room are refused.</summary>
    Backpressure = 1,

    /// <summary>The message is dropped and counted.</summary>
    DropNewest = 2,

    /// <summary>The message is refused at once.</summary>
    Fail = 3,
}

/// <summary>The settings of a link. The sender uses those for sending, the receiver those for receiving.</summary>
public sealed record DeliverySettings
{
    /// <summary>What the link promises. Default: at least once.</summary>
    public Guarantee Guarantee { get; init; } = Guarantee.AtLeastOnce;

    /// <summary>What an acknowledgement means. The sender decides it. There is no default, because only processed loses nothing.</summary>
    /// <remarks><see cref="Guarantee.EffectivelyOnce"/> needs processed. At most once has no acknowledgements, and no level.</remarks>
    public AckLevel? Level { get; init; }

    /// <summary>How many sequence numbers may lie between the first unsettled message and the last one sent, on both sides. A power of two from 64 to 65,536. Default 1,024.</summary>
    public int WindowMessages { get; init; } = 1024;

    /// <summary>The most bytes that are sent and not settled. The receiver may have to hold them. Default 4 MiB. At least four times <see cref="MaxMessageBytes"/>.</summary>
    public long WindowBytes { get; init; } = 4 << 20;

    /// <summary>The most messages that a sender holds, including those on their way. Default 20,000. At least as many as the chunks of one message of <see cref="MaxMessageBytes"/>.</summary>
    public int MaxBuffered { get; init; } = 20_000;

    /// <summary>The most bytes that a sender holds. Default 64 MiB. At least four times <see cref="MaxMessageBytes"/>.</summary>
    public long MaxBufferedBytes { get; init; } = 64 << 20;

    /// <summary>What a sender does when its buffer is full. Default: back-pressure.</summary>
    public Overflow Overflow { get; init; } = Overflow.Backpressure;

    /// <summary>The length of the largest message. Default 1 MiB. Above 0.</summary>
    public int MaxMessageBytes { get; init; } = 1 << 20;

    /// <summary>Longer messages are sent in chunks of this length. From 16 bytes to 48 KiB, which fits a default Akka.Remote frame. Default 48 KiB.</summary>
    public int ChunkBytes { get; init; } = 48 << 10;

    /// <summary>The shortest time-out before a message is sent again, however short the measured round trips are. Default 20 ms. From 1 ms to <see cref="MaxRetransmit"/>.</summary>
    public TimeSpan MinRetransmit { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>The longest time-out. Each expiry doubles the time-out up to this. Default 5 s.</summary>
    public TimeSpan MaxRetransmit { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The time-out before the first round trip was measured. Default 200 ms. From <see cref="MinRetransmit"/> to <see cref="MaxRetransmit"/>.</summary>
    public TimeSpan InitialRetransmit { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>Level processed: how many unconfirmed messages a consumer may have. Default 256. With 1, it gets the next message after its reply.</summary>
    public int ConsumerWindow { get; init; } = 256;

    /// <summary>Level processed: how long a consumer may take to confirm a message whose turn has come. Default 30 s. Above 0.</summary>
    public TimeSpan ConsumerTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How often a consumer that does not confirm gets the same message before it becomes a dead letter. Default 3. Above 0. With effectively once, always 1.</summary>
    public int MaxDeliveries { get; init; } = 3;

    /// <summary>The most senders that a receiver remembers. Default 1,024. Above 0.</summary>
    public int MaxSenders { get; init; } = 1024;

    /// <summary>How long a sender must be silent before the receiver may forget it to make room for another one. The receiver does not recognise its later duplicates. Default 1 h. Above 0.</summary>
    public TimeSpan ForgetAfter { get; init; } = TimeSpan.FromHours(1);

    /// <summary>The most bytes that a receiver holds for all its senders, without one unfinished message of each. Default 64 MiB. At least <see cref="WindowBytes"/>.</summary>
    public long MaxReceiverBytes { get; init; } = 64 << 20;

    /// <summary>The level in the sender's protocol, which has one also for at most once.</summary>
    internal AckLevel LevelOnWire => Level ?? AckLevel.Delivered;

    /// <summary>Checks every value and combination.</summary>
    /// <exception cref="ArgumentException">A value is out of range. The message names the setting and what would be right.</exception>
    public DeliverySettings Validated()
    {
        Require(Guarantee is >= Guarantee.AtMostOnce and <= Guarantee.EffectivelyOnce, $"Guarantee {Guarantee} is unknown: AtMostOnce, AtLeastOnce or EffectivelyOnce");
        Require(Enum.IsDefined(LevelOnWire), $"Level {Level} is unknown: Received, Delivered or Processed");
        Require(
            Guarantee is not Guarantee.EffectivelyOnce || Level is AckLevel.Processed,
            $"EffectivelyOnce needs Level Processed, is {Level?.ToString() ?? "not set"}: "
            + "a message that is acknowledged earlier may be lost with the receiver, or processed twice");
        Require(Overflow is >= Overflow.Backpressure and <= Overflow.Fail, $"Overflow {Overflow} is unknown: Backpressure, DropNewest or Fail");
        Require(WindowMessages is >= 64 and <= 65_536 && int.IsPow2(WindowMessages), $"WindowMessages must be a power of two from 64 to 65536, is {WindowMessages}");
        Require(MaxMessageBytes > 0, $"MaxMessageBytes must be above 0, is {MaxMessageBytes}");
        Require(ChunkBytes is >= 16 and <= 48 << 10, $"ChunkBytes must be from 16 to {48 << 10}, is {ChunkBytes}");
        Require(Chunks(MaxMessageBytes) <= WindowMessages, $"MaxMessageBytes ({MaxMessageBytes}) in chunks of ChunkBytes ({ChunkBytes}) must fit WindowMessages ({WindowMessages})");
        Require(WindowBytes >= 4L * MaxMessageBytes, $"WindowBytes must be at least four times MaxMessageBytes ({MaxMessageBytes}), is {WindowBytes}");
        Require(MaxBuffered >= Chunks(MaxMessageBytes), $"MaxBuffered must be at least the {Chunks(MaxMessageBytes)} chunks of a message of MaxMessageBytes, is {MaxBuffered}");
        Require(MaxBufferedBytes >= 4L * MaxMessageBytes, $"MaxBufferedBytes must be at least four times MaxMessageBytes ({MaxMessageBytes}), is {MaxBufferedBytes}");
        Require(MinRetransmit >= TimeSpan.FromMilliseconds(1), $"MinRetransmit must be at least 1 ms, is {MinRetransmit.TotalMilliseconds} ms");
        Require(MaxRetransmit >= MinRetransmit, $"MaxRetransmit must be at least MinRetransmit ({MinRetransmit.TotalMilliseconds} ms), is {MaxRetransmit.TotalMilliseconds} ms");
        Require(InitialRetransmit >= MinRetransmit && InitialRetransmit <= MaxRetransmit, $"InitialRetransmit must be from MinRetransmit to MaxRetransmit, is {InitialRetransmit.TotalMilliseconds} ms");
        Require(ConsumerWindow >= 1, $"ConsumerWindow must be at least 1, is {ConsumerWindow}");
        Require(ConsumerTimeout > TimeSpan.Zero, "ConsumerTimeout must be above 0");
        Require(MaxDeliveries > 0, $"MaxDeliveries must be above 0, is {MaxDeliveries}");
        Require(MaxSenders > 0, $"MaxSenders must be above 0, is {MaxSenders}");
        Require(ForgetAfter > TimeSpan.Zero, "ForgetAfter must be above 0");
        Require(MaxReceiverBytes >= WindowBytes, $"MaxReceiverBytes must be at least WindowBytes ({WindowBytes}), is {MaxReceiverBytes}");
        return this;
    }

    /// <summary>As <see cref="Validated"/>, and requires the choice that only a sender makes.</summary>
    internal DeliverySettings ValidatedForSender()
    {
        Validated();
        Require(
            Guarantee is not Guarantee.AtLeastOnce || Level is not null,
            "AtLeastOnce needs a Level: with Processed, a message comes again until the consumer replies to it; "
            + "with Delivered, it counts once it is in the consumer's mailbox, and is lost if the consumer then throws or stops");
        return this;
    }

    /// <summary>How many sequence numbers a message of <paramref name="bytes"/> needs.</summary>
    internal int Chunks(int bytes) => Math.Max(1, (bytes + ChunkBytes - 1) / ChunkBytes);

    private static void Require(bool condition, string rule)
    {
        if (!condition)
            throw new ArgumentException($"delivery: {rule}");
    }
}
