using Actors.Hosting.Configuration;
using Actors.Storage;

namespace Actors.Edge.Settings;

/// <summary>The operator wants to know when the viewers of a distribution have got more bytes than this in one period.</summary>
/// <param name="Period"><see cref="Day"/> or <see cref="Month"/>, in UTC.</param>
internal sealed record TrafficAlarm(long Bytes, string Period)
{
    public const string Key = "traffic-alarm";
    public const string Day = "day";
    public const string Month = "month";

    public static readonly string[] Periods = [Day, Month];

    /// <returns>Null without the setting.</returns>
    public static TrafficAlarm? Read(SettingsBlock block)
    {
        if (!block.IsSet(Key))
            return null;
        var text = block.Text(Key, "");
        return Array.Find(Periods, period => text.EndsWith($" per {period}", StringComparison.Ordinal)) is { } period
            ? new TrafficAlarm(block.BytesPer(Key, period), period)
            : throw block.Fault(Key, $"= {text} has no period: write such as 500 GB per day, or 10 TB per month");
    }

    public override string ToString() => $"{Sizes.Size(Bytes)} per {Period}";
}
