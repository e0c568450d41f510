namespace Actors.Wire;

/// <summary>A refusal that code must recognize. Sessions store its text, and released nodes send it, so the text never changes.</summary>
/// <remarks>Declare each one as a static field. A test compares all these fields with an approved file.</remarks>
/// <param name="Text">It may have the placeholder <c>{0}</c>; see <see cref="With"/>.</param>
/// <param name="Position">Where an error has the text.</param>
internal sealed record StoredRefusal(string Text, TextPosition Position = TextPosition.Whole)
{
    /// <summary>The refusal with a value for its placeholder.</summary>
    public StoredRefusal With(string value) => this with { Text = Text.Replace("{0}", value, StringComparison.Ordinal) };

    public bool Matches(string error) => Position switch
    {
        TextPosition.Start => error.StartsWith(Text, StringComparison.Ordinal),
        TextPosition.End => error.EndsWith(Text, StringComparison.Ordinal),
        TextPosition.Anywhere => error.Contains(Text, StringComparison.Ordinal),
        _ => error == Text,
    };

    public override string ToString() => Text;
}

internal enum TextPosition
{
    Whole,
    Start,
    End,
    Anywhere,
}
