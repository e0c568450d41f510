namespace Actors.Edge.Settings;

/// <summary>A path or URL with at most one star, which stands for any text.</summary>
/// <param name="End">The text behind the star. Null without a star.</param>
internal readonly record struct PathPattern(string Start, string? End)
{
    public bool HasStar => End is not null;

    public static PathPattern Of(string text) => text.Split('*', 2) is [var start, var end] ? new(start, end) : new(text, null);

    /// <summary>The star takes no half of an escape, because the text behind another star could complete it.</summary>
    public bool Fits(ReadOnlySpan<char> path)
    {
        if (End is null)
            return path.SequenceEqual(Start);
        if (!path.StartsWith(Start) || !path[Start.Length..].EndsWith(End))
            return false;
        return StarIn(path) is not ([.., '%'] or [.., '%', _]);
    }

    /// <param name="path">It must fit.</param>
    public ReadOnlySpan<char> StarIn(ReadOnlySpan<char> path) => End is null ? [] : path[Start.Length..^End.Length];

    public string With(ReadOnlySpan<char> star) => End is null ? Start : string.Concat(Start, star, End);

    public override string ToString() => With("*");
}
