using System.Globalization;
using System.Text;
using System.Text.Json;
using Actors.Typed;
using CsCheck;

namespace Actors.Tests.TypedTests;

public sealed class OrderedKeyTests
{
    private const int Samples = 20_000;

    // Few values make ties and common beginnings likely.
    private static readonly Gen<decimal> AnyNumber = Gen.OneOf(
        Gen.Select(Gen.Int, Gen.Int, Gen.Int, Gen.Bool, Gen.Byte[0, 28])
            .Select((a, b, c, sign, scale) => new decimal(a, b, c, sign, scale)),
        Gen.Select(Gen.Int[0, 120], Gen.Bool, Gen.Byte[0, 2]).Select((digits, sign, scale) => new decimal(digits, 0, 0, sign, scale)),
        Gen.Long.Select(number => (decimal)number),
        Among(decimal.MinValue, decimal.MaxValue, long.MinValue, long.MaxValue, 0m, 1m, -1m));

    private static readonly Gen<DateTimeOffset> AnyTime = Gen.OneOf(
        Gen.Long[0, DateTime.MaxValue.Ticks].Select(ticks => new DateTimeOffset(ticks, TimeSpan.Zero)),
        Gen.Select(Gen.Int[-1, 1], Gen.Int[-14, 14])
            .Select((ticks, hours) => DateTimeOffset.UnixEpoch.AddTicks(ticks).ToOffset(TimeSpan.FromHours(hours))),
        Among(DateTimeOffset.MinValue, DateTimeOffset.MaxValue));

    private static readonly Gen<string> AnyText = Among("\0", "\n", "\u001f", " ", "!", "'", "0", "^", "~", "é", "\uffff", "😀")
        .Array[0, 3].Select(string.Concat);

    private static readonly Gen<object>[] Kinds =
        [AnyNumber.Select(part => (object)part), AnyTime.Select(part => (object)part), AnyText.Select(part => (object)part)];

    /// <summary>Two lists with the same kinds of parts. One may be shorter.</summary>
    private static readonly Gen<(object[] A, object[] B)> AnyPair = Gen.Select(
        Gen.Int[0, 2].SelectMany(kind => Gen.Select(Kinds[kind], Kinds[kind], Gen.Bool)).Array[0, 4], Gen.Int[0, 6]).Select(
        (parts, length) => (parts.Select(part => part.Item1).ToArray(), parts.Take(length).Select(TieOrOther).ToArray()));

    [Fact, Gate]
    public void The_stored_bytes_are_ordered_like_the_values_of_the_parts() => AnyPair.Sample(
        (a, b) =>
        {
            var expected = Math.Sign(a.Zip(b, Compare).FirstOrDefault(order => order != 0, a.Length - b.Length));
            var (one, other) = (KeyOf(a), KeyOf(b));
            Assert.Equal(expected, Math.Sign(one.ToBytes().AsSpan().SequenceCompareTo(other.ToBytes())));
            Assert.Equal((expected < 0, expected <= 0, expected == 0), (one < other, one <= other, one == other));
            Assert.Equal((expected > 0, expected >= 0), (one > other, one >= other));
        },
        iter: Samples);

    [Fact, Gate]
    public void A_key_returns_from_its_text_and_from_JSON() => AnyPair.Select(pair => KeyOf(pair.A)).Sample(
        key =>
        {
            var json = LosslessJson.For(null);
            Assert.Equal(key, OrderedKey.Parse(key.ToString()));
            Assert.True(OrderedKey.TryParse(key.ToString(), out var parsed) && parsed == key);
            Assert.Equal((key, 1), json.Decode<(OrderedKey, int)>(json.Encode((key, 1))));
        },
        iter: Samples);

    [Fact]
    public void The_stored_text_never_changes_and_depends_on_no_culture()
    {
        CultureInfo.CurrentCulture = (CultureInfo)CultureInfo.InvariantCulture.Clone();
        CultureInfo.CurrentCulture.NumberFormat.NumberDecimalSeparator = ",";
        var time = new DateTimeOffset(2027, 1, 4, 10, 30, 0, TimeSpan.FromHours(1));

        var key = OrderedKey.Of(time).Then(17).Then(0.50m).Then(-10.25m).Then("Ann Lee");

        Assert.Equal("2027-01-04T09:30:00.0000000Z 02:17 01:0.5 -97:89.74~ 'Ann ~Lee"u8.ToArray(), key.ToBytes());
    }

    [Theory]
    [InlineData("10")]
    [InlineData("\"ann\"")]
    [InlineData("02:17 ")]
    [InlineData("'a\n")]
    public void Another_text_is_refused(string text)
    {
        Assert.Throws<FormatException>(() => OrderedKey.Parse(text));
        Assert.False(OrderedKey.TryParse(text, out _));
        Assert.Throws<JsonException>(() => JsonSerializer.Deserialize<OrderedKey>(JsonSerializer.Serialize(text)));
    }

    [Fact]
    public void Half_a_surrogate_pair_is_refused_because_two_texts_would_become_one_key() =>
        Assert.ThrowsAny<ArgumentException>(() => OrderedKey.Of("\ud800"));

    private static Gen<T> Among<T>(params T[] values) => Gen.Int[0, values.Length - 1].Select(index => values[index]);

    private static object TieOrOther((object First, object Other, bool IsTie) part) => part.IsTie ? part.First : part.Other;

    private static int Compare(object a, object b) => a is string text
        ? CodePoints(text).SequenceCompareTo(CodePoints((string)b))
        : ((IComparable)a).CompareTo(b);

    private static ReadOnlySpan<Rune> CodePoints(string text) => text.EnumerateRunes().ToArray();

    private static OrderedKey KeyOf(object[] parts) => parts.Aggregate(default(OrderedKey), (key, part) => part switch
    {
        decimal number => key.Then(number),
        DateTimeOffset time => key.Then(time),
        _ => key.Then((string)part),
    });
}
