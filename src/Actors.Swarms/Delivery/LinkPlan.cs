using System.Globalization;
using Actors.Delivery;

namespace Actors.Swarms;

/// <summary>What a seed chooses for a run of the delivery swarm.</summary>
internal sealed record LinkPlan
{
    public required DeliverySettings Settings { get; init; }

    /// <summary>True when the senders keep their messages on disk.</summary>
    public required bool DurableOutbox { get; init; }

    /// <summary>True when the receiver and its consumer store their results on disk (effectively once).</summary>
    public required bool DurableInbox { get; init; }

    /// <summary>The share of messages that the consumer never confirms.</summary>
    public required double Silent { get; init; }

    /// <summary>True when some messages have the same content as the message before them.</summary>
    public required bool HasTwins { get; init; }

    /// <summary>How many messages each incarnation of a sender sends.</summary>
    public required int Messages { get; init; }

    /// <summary>The longest content.</summary>
    public required int MaxBytes { get; init; }

    /// <summary>How long the consumer works on each message, one after the other. Zero when it answers at once.</summary>
    public TimeSpan JobTime { get; private init; }

    /// <summary>The share of messages at which the consumer stops.</summary>
    public double Stops { get; private init; }

    public static LinkPlan Draw(SeededRandom random)
    {
        var guarantee = (Guarantee)(1 + random.Next(3));
        var level = guarantee is Guarantee.EffectivelyOnce ? AckLevel.Processed : (AckLevel)(1 + random.Next(3));
        var isConfirmed = guarantee is not Guarantee.AtMostOnce && level is AckLevel.Processed;
        var durableInbox = guarantee is Guarantee.EffectivelyOnce && random.Chance(0.5);
        var silent = isConfirmed && !durableInbox && random.Chance(0.3) ? 0.05 : 0;
        return new LinkPlan
        {
            Settings = new DeliverySettings
            {
                Guarantee = guarantee,
                Level = level,
                WindowMessages = random.Chance(0.5) ? 64 : 128,
                WindowBytes = random.Chance(0.5) ? 4096 : 64 << 10,
                MaxMessageBytes = 1024,
                ChunkBytes = random.Chance(0.5) ? 16 + random.Next(100) : 1024,
                MinRetransmit = TimeSpan.FromMilliseconds(1 + random.Next(50)),
                InitialRetransmit = TimeSpan.FromMilliseconds(50 + random.Next(300)),
                ConsumerWindow = random.Chance(0.5) ? 1 + random.Next(10) : 64,
                ConsumerTimeout = TimeSpan.FromMilliseconds(silent > 0 ? 500 + random.Next(2000) : 60_000),
                MaxDeliveries = 1 + random.Next(3),
            },
            DurableOutbox = guarantee is not Guarantee.AtMostOnce && random.Chance(0.4),
            DurableInbox = durableInbox,
            Silent = silent,
            HasTwins = guarantee is not Guarantee.AtMostOnce && silent == 0 && random.Chance(0.7),
            Messages = 20 + random.Next(120),
            MaxBytes = random.Chance(0.5) ? 20 : 300,
        };
    }

    /// <summary>Chooses whether the consumer is slow, and whether it stops.</summary>
    public LinkPlan WithConsumer(SeededRandom random)
    {
        var plan = this with { Stops = random.Chance(0.25) ? 0.02 : 0 };
        var confirmsAll = Settings.Guarantee is not Guarantee.AtMostOnce && Settings.Level is AckLevel.Processed && Silent == 0;
        if (!confirmsAll || !random.Chance(0.3))
            return plan;

        // The timeout is longer than all faults together, and shorter than the work for a full mailbox.
        return plan with { JobTime = TimeSpan.FromSeconds(1), Settings = Settings with { ConsumerTimeout = TimeSpan.FromSeconds(30) } };
    }

    /// <summary>The content of message <paramref name="number"/> of an incarnation. With twins, every third message equals the one before it.</summary>
    public string ContentOf(string life, long number)
    {
        var label = HasTwins && number % 3 == 0 ? number - 1 : number;
        var length = (int)(Fnv.Scramble((ulong)label ^ Fnv.Hash(life)) % (ulong)MaxBytes);
        return string.Create(CultureInfo.InvariantCulture, $"{life}|{label}|{new string('.', length)}");
    }

    /// <summary>The incarnation and label in a content. Null for a content that no producer sends.</summary>
    public static (string Life, long Label)? Parse(string content) =>
        content.Split('|') is [var life, var text, _] && long.TryParse(text, CultureInfo.InvariantCulture, out var label) ? (life, label) : null;
}
