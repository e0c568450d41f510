using System.Text;
using System.Text.Json.Serialization;
using Actors.Typed;
using CsCheck;

namespace Actors.Tests.TypedTests;

/// <summary>The JSON by which a token knows its request in each release.</summary>
public sealed class CanonicalJsonTests
{
    private static readonly CanonicalJson Canonical = new((LosslessJson)LosslessJson.For(null));

    private static readonly Gen<string?> Texts = Gen.Int[0, 3].Select(index => new[] { null, "", "EUR", "a" }[index]);

    private static readonly Gen<Order> Orders = Gen.Select(Texts, Gen.Int[0, 1].Array[0, 1], Gen.Int[0, 2], Texts, Gen.Bool)
        .Select((customer, items, copies, currency, hasTags) =>
            new Order([.. items.Select(item => new Line(item, copies))], customer) { Currency = currency, Tags = hasTags ? [] : null });

    [Fact]
    public void Added_reordered_and_renamed_members_change_nothing() => Texts.Select(Gen.Int[0, 2].Array[0, 3]).Sample((customer, items) =>
    {
        var first = new FirstOrder(customer, [.. items.Select(item => new FirstLine(item))]);
        var later = new Order([.. items.Select(item => new Line(item))], customer);

        Assert.Equal(TextOf(first), TextOf(later));
    });

    [Fact]
    public void Values_that_differ_have_different_forms() => Orders.Select(Orders).Sample(
        (one, other) =>
        {
            var areEqual = JsonCodec.Default.Encode(one).AsSpan().SequenceEqual(JsonCodec.Default.Encode(other));
            Assert.Equal(areEqual, TextOf(one) == TextOf(other));
        },
        iter: 5_000);

    [Fact]
    public void The_form_stays_because_receipts_have_its_hash() => Assert.Equal(
        """{"Currency":null,"Customer":"ann","Lines":[{"Copies":0,"Item":7},{}]}""",
        TextOf(new Order([new Line(7, Copies: 0), new Line(0)], "ann") { Currency = null }));

    [Fact]
    public void A_constructor_that_checks_its_arguments_still_has_their_defaults() =>
        Assert.Equal("""{"Length":3,"Name":"ann"}""", TextOf(new Checked("ann")));

    [Fact]
    public void Subtypes_and_the_keys_of_a_dictionary_count()
    {
        Assert.NotEqual(TextOf<Shape>(new Circle()), TextOf<Shape>(new Square()));
        Assert.NotEqual(TextOf(new Dictionary<string, int> { ["a"] = 0 }), TextOf(new Dictionary<string, int> { ["b"] = 0 }));
    }

    private static string TextOf<T>(T value) => Encoding.UTF8.GetString(Canonical.Encode(value));

    private sealed record FirstLine(int Item);

    private sealed record FirstOrder(string? Customer, FirstLine[] Lines);

    private sealed record Line(int Item, int Copies = 1, DayOfWeek? Day = DayOfWeek.Monday, Guid Coupon = default);

    private sealed record Order(Line[] Lines, [property: JsonPropertyName("Customer")] string? Buyer)
    {
        public string? Currency { get; init; } = "EUR";

        public List<string>? Tags { get; init; } = [];
    }

    private sealed record Checked(string Name, int Copies = 1)
    {
        public int Length { get; } = Name.Length;

        public string? Memo { get; init; }
    }

    [JsonDerivedType(typeof(Circle), "circle"), JsonDerivedType(typeof(Square), "square")]
    private abstract record Shape;

    private sealed record Circle(int Size = 0) : Shape;

    private sealed record Square(int Size = 0) : Shape;
}
