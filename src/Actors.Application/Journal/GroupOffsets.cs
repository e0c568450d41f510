using System.Globalization;
using Akka.Persistence.Query;

namespace Actors.Persistence;

/// <summary>The offset of a query in a journal with several groups. Store it as text with <see cref="ToString"/>, and read it with <see cref="Parse"/>.</summary>
/// <param name="positions">See <see cref="Positions"/>.</param>
public sealed class GroupOffsets(IEnumerable<long> positions) : Offset
{
    private readonly long[] _positions = [.. positions];

    /// <summary>For each group, the position of the last event that the query has delivered from it.</summary>
    public IReadOnlyList<long> Positions => _positions;

    /// <summary>Reads a text such as <c>12.0.7</c>.</summary>
    /// <exception cref="FormatException">The text has another form.</exception>
    public static GroupOffsets Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return new GroupOffsets(text.Split('.').Select(part => long.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out var position)
            ? position
            : throw new FormatException($"'{text}' is not an offset: write a number for each group, such as 12.0.7")));
    }

    /// <summary>Of two offsets from one stream, the later one is the greater one.</summary>
    public override int CompareTo(Offset other)
        => other is GroupOffsets offsets ? _positions.AsSpan().SequenceCompareTo(offsets._positions) : throw new InvalidOperationException($"the offsets {this} and {other} are of different journals");

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is GroupOffsets other && CompareTo(other) == 0;

    /// <inheritdoc/>
    public override int GetHashCode() => _positions.Aggregate(0, HashCode.Combine);

    /// <summary>The positions with dots between them.</summary>
    public override string ToString() => string.Join('.', _positions);
}
