using System.Text.RegularExpressions;
using Actors.Delivery;
using Akka.Configuration;

namespace Actors.Hosting.Configuration;

/// <summary>The HOCON block of one reliable link, <c>actors.links.NAME</c>.</summary>
internal static partial class LinksBlock
{
    internal static readonly string[] Keys =
    [
        "to", "guarantee", "level", "overflow", "window-messages", "window-bytes", "max-buffered", "max-buffered-bytes", "max-message-bytes", "chunk-bytes", "min-retransmit",
        "max-retransmit", "initial-retransmit", "consumer-window", "consumer-timeout", "max-deliveries", "max-senders", "forget-after", "max-receiver-bytes",
    ];

    private static readonly Dictionary<string, Guarantee> Guarantees = new()
    {
        ["at-least-once"] = Guarantee.AtLeastOnce,
        ["at-most-once"] = Guarantee.AtMostOnce,
        ["effectively-once"] = Guarantee.EffectivelyOnce,
    };

    private static readonly Dictionary<string, AckLevel> Levels = new()
    {
        ["delivered"] = AckLevel.Delivered,
        ["received"] = AckLevel.Received,
        ["processed"] = AckLevel.Processed,
    };

    private static readonly Dictionary<string, Overflow> Overflows = new()
    {
        ["backpressure"] = Overflow.Backpressure,
        ["drop-newest"] = Overflow.DropNewest,
        ["fail"] = Overflow.Fail,
    };

    /// <summary>The settings of a link: those in HOCON, and for the rest those from the code. Also the receiver's path from HOCON, or null when HOCON has none.</summary>
    /// <exception cref="ConfigurationException">One line that begins with the path of the setting.</exception>
    public static (DeliverySettings Settings, string? To) Read(Config config, string name, DeliverySettings code)
    {
        if (config.IsEmpty || config.GetValue("actors.links") is not { } links)
            return (Validated(code, name), null);
        var block = SettingsBlock.Of(links, "actors.links", []).Block(name, Keys);
        var settings = code with
        {
            Guarantee = block.Word("guarantee", Guarantees, code.Guarantee),
            Level = block.Has("level") ? block.Word("level", Levels) : code.Level,
            Overflow = block.Word("overflow", Overflows, code.Overflow),
            WindowMessages = block.Count("window-messages", code.WindowMessages),
            WindowBytes = block.Bytes("window-bytes", code.WindowBytes),
            MaxBuffered = block.Count("max-buffered", code.MaxBuffered),
            MaxBufferedBytes = block.Bytes("max-buffered-bytes", code.MaxBufferedBytes),
            MaxMessageBytes = block.SmallBytes("max-message-bytes", code.MaxMessageBytes),
            ChunkBytes = block.SmallBytes("chunk-bytes", code.ChunkBytes),
            MinRetransmit = block.Duration("min-retransmit", code.MinRetransmit),
            MaxRetransmit = block.Duration("max-retransmit", code.MaxRetransmit),
            InitialRetransmit = block.Duration("initial-retransmit", code.InitialRetransmit),
            ConsumerWindow = block.Count("consumer-window", code.ConsumerWindow),
            ConsumerTimeout = block.Duration("consumer-timeout", code.ConsumerTimeout),
            MaxDeliveries = block.Count("max-deliveries", code.MaxDeliveries),
            MaxSenders = block.Count("max-senders", code.MaxSenders),
            ForgetAfter = block.Duration("forget-after", code.ForgetAfter),
            MaxReceiverBytes = block.Bytes("max-receiver-bytes", code.MaxReceiverBytes),
        };
        return (Validated(settings, name), block.Has("to") ? block.Text("to", "") : null);
    }

    /// <summary>Refuses blocks whose name is not a link in the code. With a misspelled name, the link would silently run with its defaults.</summary>
    public static void RequireNames(Config config, IReadOnlyCollection<string> names)
    {
        if (config.IsEmpty || config.GetValue("actors.links") is not { } links)
            return;
        foreach (var name in SettingsBlock.Of(links, "actors.links", []).Names)
        {
            if (!names.Contains(name))
                throw new ConfigurationException($"actors.links.{name} is not a link of this application; {Nearest.Hint(name, names, "it has")}");
        }
    }

    /// <inheritdoc cref="DeliverySettings.ValidatedForSender"/>
    public static DeliverySettings ValidatedForSender(DeliverySettings settings, string name) => Checked(settings.ValidatedForSender, name);

    private static DeliverySettings Validated(DeliverySettings settings, string name) => Checked(settings.Validated, name);

    private static DeliverySettings Checked(Func<DeliverySettings> validate, string name)
    {
        try
        {
            return validate();
        }
        catch (ArgumentException e)
        {
            throw new ConfigurationException($"actors.links.{name}: {InHocon(e.Message.Replace("delivery: ", "", StringComparison.Ordinal))}", e);
        }
    }

    /// <summary>Replaces names from the code by their HOCON form: WindowMessages becomes window-messages.</summary>
    private static string InHocon(string text) => Names().Replace(text, name => Capitals().Replace(name.Value, letter => (letter.Index > 0 ? "-" : "") + letter.Value.ToLowerInvariant()));

    [GeneratedRegex(@"\b(?:[A-Z][a-z]+)+\b")]
    private static partial Regex Names();

    [GeneratedRegex("[A-Z]")]
    private static partial Regex Capitals();
}
