using Actors.HttpCache.Values;

namespace Actors.Edge.Settings;

/// <summary>A path or URL with at most one star, which stands for any text. It fits each spelling of a path.</summary>
/// <param name="End">The text behind the star. Null without a star.</param>
internal sealed record PathPattern(string Start, string? End)
{
    private readonly string _end = PathForm.Of(End).ToString();

    public bool HasStar => End is not null;

    /// <summary>In its <see cref="PathForm"/>.</summary>
    public string NormalStart { get; } = PathForm.Of(Start).ToString();

    public static PathPattern Of(string text) => text.Split('*', 2) is [var start, var end] ? new(start, end) : new(text, null);

    /// <summary>The star takes no half of an escape, because the text behind another star could complete it.</summary>
    public bool Fits(ReadOnlySpan<char> path)
    {
        path = PathForm.Of(path);
        if (End is null)
            return path.SequenceEqual(NormalStart);
        if (!path.StartsWith(NormalStart) || !path[NormalStart.Length..].EndsWith(_end))
            return false;
        return path[NormalStart.Length..^_end.Length] is not ([.., '%'] or [.., '%', _]);
    }

    /// <summary>The text keeps the spelling that it has in the path.</summary>
    /// <param name="path">It must fit.</param>
    public ReadOnlySpan<char> StarIn(ReadOnlySpan<char> path) => End is null
        ? []
        : path[PathForm.PositionIn(path, NormalStart.Length)..PathForm.PositionIn(path, PathForm.Of(path).Length - _end.Length)];

    public string With(ReadOnlySpan<char> star) => End is null ? Start : string.Concat(Start, star, End);

    public override string ToString() => With("*");
}
