using System.Globalization;
using System.Text;

namespace Actors.Hosting.Configuration.Hocon;

internal enum TokenKind
{
    /// <summary>The end of the file.</summary>
    End,

    /// <summary>The end of a line. Its text is the comment in that line.</summary>
    NewLine,
    Comma,

    /// <summary><c>=</c> or <c>:</c>.</summary>
    Assign,

    /// <summary><c>+=</c>.</summary>
    Append,
    OpenBlock,
    CloseBlock,
    OpenList,
    CloseList,

    /// <summary><c>${</c> or <c>${?</c>; a path and <see cref="CloseBlock"/> follow.</summary>
    Substitution,

    /// <summary>Text without quotes.</summary>
    Plain,

    /// <summary>The content of a text in quotes.</summary>
    Quoted,

    /// <summary>A character that HOCON allows in quotes only.</summary>
    Reserved,
}

/// <summary>A word of a HOCON file.</summary>
/// <param name="Space">The blanks before it, in its line.</param>
internal readonly record struct Token(TokenKind Kind, string Text, string Space, int Line);

/// <summary>Cuts a HOCON text into tokens.</summary>
internal sealed class HoconLexer
{
    private const string OnlyInQuotes = "$\"{}[]:=,#`^?!@*&\\";

    private readonly string _file;
    private readonly string _text;
    private int _at;
    private int _line = 1;

    private HoconLexer(string file, string text)
    {
        _file = file;
        _text = text;
    }

    /// <summary>The tokens of <paramref name="text"/>. The last one is <see cref="TokenKind.End"/>.</summary>
    /// <exception cref="Akka.Configuration.ConfigurationException">A quote is not closed, or has an unknown escape.</exception>
    public static IReadOnlyList<Token> Read(string file, string text)
    {
        var lexer = new HoconLexer(file, text);
        var tokens = new List<Token>();
        do
            tokens.Add(lexer.Next());
        while (tokens[^1].Kind != TokenKind.End);
        return tokens;
    }

    /// <summary>Writes a text as one token.</summary>
    public static string Quote(string text) => $"\"{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";

    private Token Next()
    {
        var start = _at;
        while (_at < _text.Length && IsSpace(_text[_at]))
            _at++;
        var space = _text[start.._at];
        var line = _line;
        var (kind, text) = Word();
        return new Token(kind, text, space, line);
    }

    private (TokenKind Kind, string Text) Word()
    {
        if (IsComment)
            return (TokenKind.NewLine, Comment());
        if (_at >= _text.Length)
            return (TokenKind.End, "");
        if (Matches("\"\"\""))
            return (TokenKind.Quoted, TripleQuoted());
        if (Matches("+="))
            return (TokenKind.Append, Take(2));
        if (Matches("${"))
            return (TokenKind.Substitution, Take(Matches("${?") ? 3 : 2));
        switch (_text[_at])
        {
            case '\n':
                _line++;
                _at++;
                return (TokenKind.NewLine, "");
            case ',': return (TokenKind.Comma, Take(1));
            case '=' or ':': return (TokenKind.Assign, Take(1));
            case '{': return (TokenKind.OpenBlock, Take(1));
            case '}': return (TokenKind.CloseBlock, Take(1));
            case '[': return (TokenKind.OpenList, Take(1));
            case ']': return (TokenKind.CloseList, Take(1));
            case '"': return (TokenKind.Quoted, Quoted());
            default: return OnlyInQuotes.Contains(_text[_at]) ? (TokenKind.Reserved, Take(1)) : (TokenKind.Plain, Plain());
        }
    }

    /// <summary>The comment, with the end of its line.</summary>
    private string Comment()
    {
        var end = _text.IndexOf('\n', _at);
        var comment = Take((end < 0 ? _text.Length : end) - _at).TrimEnd();
        if (end >= 0)
        {
            _line++;
            _at++;
        }

        return comment;
    }

    private string Plain()
    {
        var start = _at;
        while (_at < _text.Length && _text[_at] != '\n' && !IsSpace(_text[_at]) && !OnlyInQuotes.Contains(_text[_at]) && !IsComment && !Matches("+="))
            _at++;
        return _text[start.._at];
    }

    private string Quoted()
    {
        var content = new StringBuilder();
        for (_at++; _at < _text.Length && _text[_at] != '\n'; _at++)
        {
            if (_text[_at] == '"')
            {
                _at++;
                return content.ToString();
            }

            content.Append(_text[_at] == '\\' ? Escaped() : _text[_at]);
        }

        throw Fault("'\"' is not closed in this line");
    }

    private char Escaped()
    {
        _at++;
        var escaped = _at < _text.Length ? _text[_at] : '\n';
        switch (escaped)
        {
            case '"' or '\\' or '/': return escaped;
            case 'b': return '\b';
            case 'f': return '\f';
            case 'n': return '\n';
            case 'r': return '\r';
            case 't': return '\t';
            case 'u' when _at + 4 < _text.Length && ushort.TryParse(_text.AsSpan(_at + 1, 4), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var code):
                _at += 4;
                return (char)code;
            case '\n': throw Fault("'\"' is not closed in this line");
            default: throw Fault($"'\\{escaped}' is not an escape sequence: write \\\\ for a backslash");
        }
    }

    /// <summary>The text between triple quotes, without escapes. Extra quotes at the end belong to the text.</summary>
    private string TripleQuoted()
    {
        _at += 3;
        var end = _text.IndexOf("\"\"\"", _at, StringComparison.Ordinal);
        if (end < 0)
            throw Fault("'\"\"\"' is never closed");
        while (end + 3 < _text.Length && _text[end + 3] == '"')
            end++;
        var content = _text[_at..end];
        _at = end + 3;
        _line += content.Count(c => c == '\n');
        return content;
    }

    private string Take(int length)
    {
        _at += length;
        return _text[(_at - length).._at];
    }

    private bool IsComment => Matches("#") || Matches("//");

    private bool Matches(string what) => string.CompareOrdinal(_text, _at, what, 0, what.Length) == 0;

    /// <summary>True for Unicode spaces, the separators of ASCII, and byte-order marks, which remain when files are joined.</summary>
    private static bool IsSpace(char c) => c != '\n' && (char.IsWhiteSpace(c) || c is '\uFEFF' or (>= '\u001C' and <= '\u001F'));

    private Akka.Configuration.ConfigurationException Fault(string what) => new Origin(_file, _line).Fault(what);
}
