using System.Globalization;
using System.Text.RegularExpressions;

namespace Actors.Backups;

/// <summary>Reads and writes the times of points.</summary>
internal static class PointTime
{
    public const string Advice = "write a date, a time and a zone, such as 2027-01-31T14:06Z or 2027-01-31T15:06+01:00";

    private const string IdFormat = "yyyyMMdd-HHmmss-fff";

    private const string Form =
        @"^(?<date>[0-9]{4}-[0-9]{2}-[0-9]{2})[T ](?<hour>[0-9]{1,2})(?<rest>:[0-9]{2}(:[0-9]{2}(\.[0-9]{1,9})?)?) ?"
        + "(Z|UTC|GMT|(?<sign>[+-])(?<hours>[0-9]{2})(:?(?<minutes>[0-9]{2}))?)$";

    /// <summary>Clocks and dates within this distance count as agreeing.</summary>
    public static readonly TimeSpan Tolerance = TimeSpan.FromMinutes(1);

    /// <summary>Null unless the text has a date, a time and a zone.</summary>
    public static DateTimeOffset? Parse(string text)
    {
        if (Regex.Match(text.Trim().ToUpperInvariant(), Form) is not { Success: true, Groups: var words })
            return null;
        var zone = words["sign"].Success ? $"{words["sign"]}{words["hours"]}:{words["minutes"].Value.PadLeft(2, '0')}" : "Z";
        var standard = $"{words["date"]}T{words["hour"].Value.PadLeft(2, '0')}{words["rest"]}{zone}";
        return DateTimeOffset.TryParse(standard, CultureInfo.InvariantCulture, out var time) ? time : null;
    }

    /// <summary>Rounded up to a second, so that a restore to the shown time includes the point.</summary>
    public static string Text(DateTimeOffset time) => $"{time.UtcDateTime.AddMilliseconds(999):u}";

    /// <summary>The least time for an id without one.</summary>
    public static DateTimeOffset OfId(string id)
    {
        var start = id.AsSpan(0, Math.Min(id.Length, IdFormat.Length));
        return DateTimeOffset.TryParseExact(start, IdFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time
            : default;
    }
}
