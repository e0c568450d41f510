using System.Globalization;

namespace Actors.HttpCache.Values;

/// <summary>Dates in the three formats of RFC 9110, section 5.6.7, in any letter case.</summary>
/// <remarks>The parser of ASP.NET Core takes further formats, but such an <c>Expires</c> must count as past (RFC 9111, 5.3).</remarks>
internal static class HttpDate
{
    private static readonly string[] Formats = [", dd MMM yyyy HH:mm:ss 'GMT'", ", dd-MMM-yy HH:mm:ss 'GMT'", " MMM d HH:mm:ss yyyy", " MMM  d HH:mm:ss yyyy"];
    private static readonly CultureInfo Culture = CreateCulture();

    /// <summary>The date, or null if the text is none. The day of the week says nothing new, so a wrong one does not matter.</summary>
    public static DateTimeOffset? Parse(string? text)
    {
        if (text is null)
            return null;

        // The usual format in a fraction of the time.
        if (DateTimeOffset.TryParseExact(text, "r", CultureInfo.InvariantCulture, DateTimeStyles.None, out var usual))
            return usual;
        var weekday = text.TakeWhile(char.IsAsciiLetter).Count();
        return weekday >= 3
            && DateTimeOffset.TryParseExact(
                text[weekday..].ToUpperInvariant(), Formats, Culture, DateTimeStyles.AssumeUniversal, out var date)
            ? date
            : null;
    }

    /// <summary>A year of two digits is at most 50 years ahead.</summary>
    private static CultureInfo CreateCulture()
    {
        var culture = (CultureInfo)CultureInfo.InvariantCulture.Clone();
        culture.DateTimeFormat.Calendar = new GregorianCalendar { TwoDigitYearMax = DateTime.UtcNow.Year + 50 };
        return culture;
    }
}
