using System.Globalization;

namespace Actors.Broadcast;

/// <summary>A place in the deliveries of a member, after which a subscriber resumes. Store it as its text.</summary>
/// <param name="Run">
/// The incarnation of the member that counted the position. 0 stands for the present one. It is always 0 if a log orders the group,
/// because such positions hold on all members and after restarts.
/// </param>
/// <param name="Position">See <see cref="Delivered.Position"/>.</param>
public readonly record struct BroadcastCursor(long Run, long Position)
{
    /// <summary>The place before the first delivery.</summary>
    public static BroadcastCursor Start => default;

    /// <summary>A place in a run that no member has.</summary>
    internal static BroadcastCursor OfUnknownRun => new(Run: -1, Position: 0);

    /// <summary>Reads the text of a cursor, or a plain position.</summary>
    /// <exception cref="FormatException">The text is neither.</exception>
    public static BroadcastCursor Parse(string text) => TryParse(text, out var cursor)
        ? cursor
        : throw new FormatException($"'{text}' is not a broadcast cursor: give RUN-POSITION or POSITION, as whole numbers");

    /// <summary>Reads the text of a cursor, or a plain position. Returns false when the text is neither.</summary>
    public static bool TryParse(string? text, out BroadcastCursor cursor)
    {
        cursor = default;
        var parts = (text ?? "").Split('-', 2);
        var run = 0L;
        if (parts.Length == 2 && !TryParseNumber(parts[0], out run))
            return false;
        if (!TryParseNumber(parts[^1], out var position))
            return false;
        cursor = new BroadcastCursor(run, position);
        return true;
    }

    /// <summary><c>RUN-POSITION</c>, or only the position if the run is 0.</summary>
    public override string ToString() =>
        Run == 0 ? Position.ToString(CultureInfo.InvariantCulture) : string.Create(CultureInfo.InvariantCulture, $"{Run}-{Position}");

    private static bool TryParseNumber(string text, out long number) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);
}
