using System.Globalization;
using System.IO.Hashing;
using System.Text;

namespace Actors.Broadcast;

/// <summary>A place in the deliveries of a member, after which a subscriber resumes. Store it as its text.</summary>
/// <remarks>The text is <c>RUN-POSITION</c>, or the plain position when the run is 0.</remarks>
/// <param name="Run">
/// A large number that tells the runs of members apart. 0 stands for the present run. It is always 0 if a log orders the group, because
/// such positions hold on all members and after restarts.
/// </param>
/// <param name="Position">See <see cref="Delivered.Position"/>.</param>
public readonly record struct BroadcastCursor(long Run, long Position)
{
    /// <summary>Releases up to 0.5.0 wrote a cursor with a run as one number, from this one on.</summary>
    private const long FirstLegacyCursor = 1_000_000_000_000_000;

    /// <summary>The place before the first delivery.</summary>
    public static BroadcastCursor Start => default;

    /// <summary>A place in a run that no member has.</summary>
    internal static BroadcastCursor OfUnknownRun => new(Run: 1, Position: 0);

    /// <summary>Reads the text of a cursor, or a plain position.</summary>
    /// <exception cref="FormatException">The text is neither.</exception>
    public static BroadcastCursor Parse(string text) => TryParse(text, out var cursor)
        ? cursor
        : throw new FormatException($"'{text}' is not a broadcast cursor, which is a whole number, or two with a hyphen between them");

    /// <summary>Reads the text of a cursor, or a plain position. Returns false when the text is neither.</summary>
    public static bool TryParse(string? text, out BroadcastCursor cursor)
    {
        BroadcastCursor? parsed = text?.Split('-') switch
        {
            [var one] when IsNumber(one, out var number) => number < FirstLegacyCursor ? new(Run: 0, number) : OfUnknownRun,
            [var first, var second] when IsNumber(first, out var run) && IsNumber(second, out var position) => new(run, position),
            _ => null,
        };
        cursor = parsed.GetValueOrDefault();
        return parsed is not null;
    }

    /// <summary>The text that <see cref="Parse"/> reads.</summary>
    public override string ToString() =>
        Run == 0 ? Position.ToString(CultureInfo.InvariantCulture) : string.Create(CultureInfo.InvariantCulture, $"{Run}-{Position}");

    /// <summary>It has each bit of the incarnation. The name is mixed in, because two members may start at the same tick.</summary>
    internal static long RunOf(ParticipantId member)
    {
        var name = (long)(XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(member.Node.Value)) >> 1);
        return member.Incarnation ^ name;
    }

    private static bool IsNumber(string text, out long number) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);
}
