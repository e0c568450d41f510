using System.Buffers;
using System.Buffers.Text;

namespace Actors.HttpCache.Telemetry;

/// <summary>One request in the access log. Its texts are the viewer's own bytes.</summary>
internal readonly ref struct AccessLine
{
    /// <summary>Each text is cut so that the line fits.</summary>
    public const int MaxLength = 4096;

    private static readonly SearchValues<byte> Plain =
        SearchValues.Create([.. Enumerable.Range(' ', '~' - ' ' + 1).Where(code => code is not ('"' or '\\')).Select(code => (byte)code)]);

    public ReadOnlySpan<byte> Address { get; init; }
    public ReadOnlySpan<byte> Host { get; init; }
    public ReadOnlySpan<byte> Method { get; init; }
    public ReadOnlySpan<byte> Target { get; init; }
    public ReadOnlySpan<byte> Protocol { get; init; }
    public ReadOnlySpan<byte> Referer { get; init; }
    public ReadOnlySpan<byte> Agent { get; init; }
    public int Status { get; init; }
    public long Bytes { get; init; }
    public TimeSpan Duration { get; init; }
    public HttpCacheResult Result { get; init; }

    private ReadOnlySpan<byte> ResultName => Result switch
    {
        HttpCacheResult.Hit => "hit"u8,
        HttpCacheResult.Miss => "miss"u8,
        HttpCacheResult.Stale => "stale"u8,
        HttpCacheResult.Collapsed => "collapsed"u8,
        _ => "bypass"u8,
    };

    /// <returns>The length of the line.</returns>
    public int WriteCombined(Span<byte> to, ReadOnlySpan<byte> time)
    {
        var line = new Writer(to, "\\x"u8);
        line.Text([], Address, 64);
        line.Text(" - - ["u8, time, 32);
        line.Text("] \""u8, Method, 32);
        line.Url(" "u8, Target, 2048);
        line.Text(" "u8, Protocol, 16);
        line.Number("\" "u8, Status);
        line.Number(" "u8, Bytes);
        line.Url(" \""u8, Referer, 768);
        line.Text("\" \""u8, Agent, 512);
        line.Add("\"\n"u8);
        return line.Length;
    }

    /// <returns>The length of the line.</returns>
    public int WriteJson(Span<byte> to, ReadOnlySpan<byte> time)
    {
        var line = new Writer(to, "\\u00"u8);
        line.Text("{\"time\":\""u8, time, 32);
        line.Text("\",\"address\":\""u8, Address, 64);
        line.Text("\",\"host\":\""u8, Host, 260);
        line.Text("\",\"method\":\""u8, Method, 32);
        line.Url("\",\"target\":\""u8, Target, 2048);
        line.Text("\",\"protocol\":\""u8, Protocol, 16);
        line.Number("\",\"status\":"u8, Status);
        line.Number(",\"bytes\":"u8, Bytes);
        line.Number(",\"microseconds\":"u8, (long)Duration.TotalMicroseconds);
        line.Text(",\"cache\":\""u8, ResultName, 16);
        line.Url("\",\"referer\":\""u8, Referer, 768);
        line.Text("\",\"agent\":\""u8, Agent, 512);
        line.Add("\"}\n"u8);
        return line.Length;
    }

    /// <summary>Also finds the signatures of S3, and a signed URL that is the value of the query part.</summary>
    private static bool IsSecret(ReadOnlySpan<byte> part) => part.IndexOf("Signature="u8) >= 0 || part.IndexOf("Signature%"u8) >= 0
        || part.StartsWith("Policy="u8) || part.StartsWith("X-Amz-Security-Token="u8);

    /// <param name="escape">Stands before the two hexadecimal digits of a byte that is not plain.</param>
    private ref struct Writer(Span<byte> to, ReadOnlySpan<byte> escape)
    {
        private readonly Span<byte> _to = to;
        private readonly ReadOnlySpan<byte> _escape = escape;

        public int Length { get; private set; }

        public void Add(scoped ReadOnlySpan<byte> bytes)
        {
            bytes.CopyTo(_to[Length..]);
            Length += bytes.Length;
        }

        public void Number(ReadOnlySpan<byte> before, long number)
        {
            Add(before);
            Utf8Formatter.TryFormat(number, _to[Length..], out var length);
            Length += length;
        }

        public void Text(ReadOnlySpan<byte> before, ReadOnlySpan<byte> text, int max)
        {
            Add(before);
            Escape(text.IsEmpty ? "-"u8 : text, Length + max);
        }

        public void Url(ReadOnlySpan<byte> before, ReadOnlySpan<byte> url, int max)
        {
            var (mark, end) = (url.IndexOf((byte)'?'), Length + before.Length + max);
            Text(before, mark < 0 ? url : url[..mark], max);
            if (mark < 0)
                return;
            var query = url[(mark + 1)..];
            var separator = "?"u8;
            foreach (var part in query.Split((byte)'&'))
            {
                if (IsSecret(query[part]))
                    continue;
                Escape(separator, end);
                Escape(query[part], end);
                separator = "&"u8;
            }
        }

        private void Escape(ReadOnlySpan<byte> text, int end)
        {
            while (true)
            {
                var other = text.IndexOfAnyExcept(Plain);
                Add(text[..Math.Min(other < 0 ? text.Length : other, end - Length)]);
                if (other < 0 || Length + _escape.Length + 2 > end)
                    return;
                Add(_escape);
                Add(["0123456789ABCDEF"u8[text[other] >> 4], "0123456789ABCDEF"u8[text[other] & 15]]);
                text = text[(other + 1)..];
            }
        }
    }
}
