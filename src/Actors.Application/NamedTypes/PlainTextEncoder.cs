using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;

namespace Actors.Hosting.NamedTypes;

/// <summary>Escapes only what JSON requires. Even the relaxed encoder of .NET triples the size of emoji and of rarer scripts.</summary>
internal sealed class PlainTextEncoder : JavaScriptEncoder
{
    public static readonly PlainTextEncoder Instance = new();

    private static readonly SearchValues<char> Escaped =
        SearchValues.Create([.. Enumerable.Range(0, 128).Where(Instance.WillEncode).Select(code => (char)code)]);

    public override int MaxOutputCharactersPerInputCharacter => @"\u0000".Length;

    public override bool WillEncode(int unicodeScalar) => unicodeScalar is < ' ' or '"' or '\\';

    public override unsafe int FindFirstCharacterToEncode(char* text, int textLength)
    {
        var all = new ReadOnlySpan<char>(text, textLength);
        var escaped = all.IndexOfAny(Escaped);
        var plain = escaped < 0 ? all : all[..escaped];
        for (var i = plain.IndexOfAnyInRange('\ud800', '\udfff'); i >= 0 && i < plain.Length;)
        {
            if (Rune.DecodeFromUtf16(plain[i..], out _, out var length) is not OperationStatus.Done)
                return i;       // half of a pair, which the base class replaces
            i += length;
        }

        return escaped;
    }

    public override unsafe bool TryEncodeUnicodeScalar(int unicodeScalar, char* buffer, int bufferLength, out int numberOfCharactersWritten)
    {
        var target = new Span<char>(buffer, bufferLength);
        if (!WillEncode(unicodeScalar))
            return new Rune(unicodeScalar).TryEncodeToUtf16(target, out numberOfCharactersWritten);
        var known = "\"\\\b\f\n\r\t".IndexOf((char)unicodeScalar);
        return known >= 0
            ? target.TryWrite(CultureInfo.InvariantCulture, $"\\{"\"\\bfnrt"[known]}", out numberOfCharactersWritten)
            : target.TryWrite(CultureInfo.InvariantCulture, $"\\u{unicodeScalar:X4}", out numberOfCharactersWritten);
    }
}
