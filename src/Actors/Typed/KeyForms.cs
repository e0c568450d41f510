using System.Text.Json;
using Actors.Typed.RoundTrips;

namespace Actors.Typed;

/// <summary>The parts of a key's type whose equal values can have different JSON.</summary>
[Flags]
internal enum AmbiguousParts
{
    None = 0,

    /// <summary>A number may end with zeros, and zero may have a sign.</summary>
    Numbers = 1,

    /// <summary>Equal times may differ in their offset or their kind, and equal URIs in their spelling.</summary>
    TimesOrUris = 2,
}

/// <summary>Finds the form in which a collection has stored a key.</summary>
internal static class KeyForms
{
    public static AmbiguousParts AmbiguousIn(Type key, ValueShapes shapes) =>
        shapes.Within(key).Aggregate(AmbiguousParts.None, (parts, each) => parts | PartOf(each.Shape.Type));

    /// <summary>The stored key that differs from <paramref name="json"/> only in the forms of its numbers, or null.</summary>
    /// <remarks>It seeks once for each form of a number with which a stored key continues, and once more.</remarks>
    public static byte[]? FindByNumbers(Cells cells, byte[] json)
    {
        List<byte[]> beginnings = [[]];
        var copied = 0;
        for (var reader = new Utf8JsonReader(json); beginnings.Count > 0 && reader.Read();)
        {
            if (reader.TokenType is not JsonTokenType.Number)
                continue;
            var between = json[copied..(int)reader.TokenStartIndex];
            var number = reader.ValueSpan.ToArray();
            beginnings = [.. beginnings.SelectMany(beginning => StoredBeginnings(cells, [.. beginning, .. between], number))];
            copied = (int)reader.BytesConsumed;
        }

        return beginnings.Select(byte[] (beginning) => [.. beginning, .. json[copied..]]).FirstOrDefault(key => cells.Get(key) is not null);
    }

    private static AmbiguousParts PartOf(Type declared)
    {
        var type = Nullable.GetUnderlyingType(declared) ?? declared;
        if (type == typeof(DateTime) || type == typeof(DateTimeOffset) || type == typeof(Uri))
            return AmbiguousParts.TimesOrUris;
        var hasFraction = type == typeof(decimal) || type == typeof(double) || type == typeof(float) || type == typeof(Half);
        return hasFraction ? AmbiguousParts.Numbers : AmbiguousParts.None;
    }

    // Each form of a number begins with the shorter ones: 1, 1.0, 1.00. So the search ends at the first form that begins no key.
    private static IEnumerable<byte[]> StoredBeginnings(Cells cells, byte[] before, byte[] number)
    {
        if (number.AsSpan().ContainsAny("eE"u8))
        {
            yield return [.. before, .. number];
            yield break;
        }

        foreach (var shortest in ShortestForms(number))
        {
            for (var form = shortest; BeginsAKey(cells, [.. before, .. form]); form = WithZero(form))
                yield return [.. before, .. form];
        }
    }

    private static byte[][] ShortestForms(ReadOnlySpan<byte> number)
    {
        var shortest = number.Contains((byte)'.') ? number.TrimEnd((byte)'0').TrimEnd((byte)'.') : number;
        var isZero = shortest.TrimStart((byte)'-').SequenceEqual("0"u8);
        return isZero ? ["0"u8.ToArray(), "-0"u8.ToArray()] : [shortest.ToArray()];
    }

    private static byte[] WithZero(byte[] number) => [.. number, .. number.Contains((byte)'.') ? "0"u8 : ".0"u8];

    private static bool BeginsAKey(Cells cells, byte[] beginning) =>
        cells.From(beginning).FirstOrDefault().Key is { } first && first.AsSpan().StartsWith(beginning);
}
