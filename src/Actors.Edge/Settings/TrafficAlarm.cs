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
        var period = Array.Find(Periods, period => text.EndsWith($" per {period}", StringComparison.Ordinal));
        return period is not null && block.BytesPer(Key, period) is > 0 and var bytes
            ? new TrafficAlarm(bytes, period)
            : throw block.Fault(Key, $"= {text} must be a size above 0 for a day or a month, such as 500 GB per day or 10 TB per month");
    }

    public override string ToString() => $"{Sizes.Size(Bytes)} per {Period}";
}
