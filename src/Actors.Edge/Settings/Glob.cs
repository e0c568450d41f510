using System.Text;

namespace Actors.Edge.Settings;

/// <summary>The pattern of a behavior, parsed for a <see cref="GlobSearch"/>.</summary>
internal sealed class Glob
{
    // No path has these characters, so they differ from an escaped star or question mark.
    public const char AnyText = '\uFFFF';
    public const char AnyCharacter = '\uFFFE';

    private readonly string _prefix;
    private readonly string _suffix;

    public Glob(string pattern)
    {
        var tokens = new StringBuilder();
        for (var i = 0; i < pattern.Length; i++)
        {
            var token = pattern[i] switch
            {
                '*' => AnyText,
                '?' => AnyCharacter,
                '\\' when i + 1 < pattern.Length => pattern[++i],
                var literal => literal,
            };
            if (token != AnyText || tokens is not [.., AnyText])
                tokens.Append(token);
        }

        Tokens = tokens.ToString();
        var literals = Tokens.Split(AnyText, AnyCharacter);
        (_prefix, _suffix) = (literals[0], literals[^1]);
    }

    public static Glob All { get; } = new("*");

    /// <summary>Literal characters and wildcards. No <see cref="AnyText"/> follows another.</summary>
    public string Tokens { get; }

    /// <summary>As <c>/a/*</c> for <c>/a/b*</c>. This usual case of a wider pattern needs no search.</summary>
    public bool IsPrefixOf(Glob other)
    {
        var isPrefixPattern = _prefix.Length > 0 && Tokens.AsSpan(_prefix.Length) is [AnyText];
        return isPrefixPattern && other._prefix.Length > _prefix.Length && other._prefix.AsSpan().StartsWith(_prefix);
    }

    /// <summary>A quick test of both ends. False means that no path fits both patterns.</summary>
    public bool MayOverlap(Glob other)
    {
        var startsAgree = _prefix.AsSpan().StartsWith(other._prefix) || other._prefix.AsSpan().StartsWith(_prefix);
        return startsAgree && (_suffix.AsSpan().EndsWith(other._suffix) || other._suffix.AsSpan().EndsWith(_suffix));
    }
}
