using System.Globalization;

namespace Actors.Broadcast;

/// <summary>A place in the deliveries of a member, after which a subscriber resumes. Store it as its text.</summary>
/// <remarks>The text is one number below 2^53, the sum of both parts, because HTTP clients read the id of an event as a number.</remarks>
/// <param name="Run">
/// A large number that tells the runs of members apart. 0 stands for the present run. It is always 0 if a log orders the group, because
/// such positions hold on all members and after restarts.
/// </param>
/// <param name="Position">See <see cref="Delivered.Position"/>.</param>
public readonly record struct BroadcastCursor(long Run, long Position)
{
    private const long FirstRun = 1_000_000_000_000_000;
    private const long RunSpacing = 10_000_000_000;
    private const long Runs = 799_999;      // a prime, because incarnations come from clocks that may be coarse

    /// <summary>The place before the first delivery.</summary>
    public static BroadcastCursor Start => default;

    /// <summary>A place in a run that no member has.</summary>
    internal static BroadcastCursor OfUnknownRun => new(Run: -1, Position: 0);

    /// <summary>Reads the text of a cursor, or a plain position.</summary>
    /// <exception cref="FormatException">The text is neither.</exception>
    public static BroadcastCursor Parse(string text) => TryParse(text, out var cursor)
        ? cursor
        : throw new FormatException($"'{text}' is not a broadcast cursor, which is a whole number");

    /// <summary>Reads the text of a cursor, or a plain position. Returns false when the text is neither.</summary>
    public static bool TryParse(string? text, out BroadcastCursor cursor)
    {
        var isNumber = long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number);
        cursor = Of(number);
        return isNumber;
    }

    /// <summary>The text that <see cref="Parse"/> reads.</summary>
    public override string ToString() => (Run + Position).ToString(CultureInfo.InvariantCulture);

    internal static BroadcastCursor Of(long number)
    {
        var position = number < FirstRun ? number : number % RunSpacing;
        return new BroadcastCursor(number - position, position);
    }

    internal static long RunOf(long incarnation) => FirstRun + incarnation % Runs * RunSpacing;
}
