using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Actors.Replication;
using Actors.Typed;
using Actors.Typed.RoundTrips;
using CsCheck;

namespace Actors.Tests.TypedTests;

/// <summary>The checks of JSON look into the cases of a union that is a member.</summary>
public sealed class UnionMemberTests
{
    private static readonly LosslessJson Json = (LosslessJson)LosslessJson.For(null);

    private static readonly Gen<Payment> AnyPayment = Gen.OneOf(
        Gen.Long.Select(cents => new Payment(new Card(cents))),
        Gen.String.AlphaNumeric.Select(text => new Payment(text)),
        Gen.Int.Select(number => new Payment(number)),
        Gen.Const(default(Payment)));

    [Fact]
    public void Unions_in_lists_sets_and_dictionaries_are_read_back_without_a_finding() => AnyPayment.Array[0, 6].Sample(payments =>
    {
        Payment? first = payments is [{ Value: not null } some, ..] ? some : (Payment?)null;
        var order = new Order(payments, [.. payments], payments.Index().ToDictionary(), first);

        var bytes = Json.Encode(order);

        Assert.Empty(Json.Check(order, bytes));
        Assert.Equal(payments, Json.Decode<Order>(bytes, out _).All);
    });

    [Fact]
    public void A_loss_inside_a_case_is_named()
    {
        var value = new Holder<Secret?>(new Secret(new Hidden(5)));

        Assert.Contains("keeps no field of Hidden", Assert.Single(Json.Check(value, Json.EncodeUnchecked(value))).Text);
        Assert.Single(Json.Shapes.OpaqueWithin(typeof(Holder<Secret?>)));
    }

    [Fact]
    public void A_value_that_its_classifier_reads_as_another_case_is_a_certain_loss()
    {
        var value = new Holder<Misread>(new Cash(5));

        var finding = Assert.Single(Json.Check(value, Json.EncodeUnchecked(value)));

        Assert.True(finding.IsCertain);
        Assert.Contains("would be read as another case", finding.Text);
    }

    [Fact]
    public void A_message_that_shares_no_member_with_its_case_is_unrelated()
    {
        Assert.True(Json.IsUnrelated("""{"Euros":5}"""u8, Json.Decode<Payment>("""{"Euros":5}"""u8)));
        Assert.False(Json.IsUnrelated("""{"Cents":5}"""u8, Json.Decode<Payment>("""{"Cents":5}"""u8)));
    }

    [Fact]
    public void A_union_with_a_converter_stays_an_ordinary_type()
    {
        Assert.Null(Json.WhyUnreadable(typeof(Holder<Converted>)));
        Assert.Equal(ShapeKind.Converted, Json.Shapes.Of(typeof(Converted)).Kind);
        Assert.IsType<Converted>(UnionType.Unwrap(new Converted(new Card(1))));
    }

    [Fact]
    public void A_kind_of_type_that_a_later_JSON_brings_is_refused()
    {
        var resolver = new DefaultJsonTypeInfoResolver().WithAddedModifier(contract =>
        {
            var kind = typeof(JsonTypeInfo).GetField("<Kind>k__BackingField", BindingFlags.Instance | BindingFlags.NonPublic)!;
            if (contract.Type == typeof(Guid))
                kind.SetValue(contract, Enum.GetValues<JsonTypeInfoKind>().Max() + 1);
        });
        var json = new LosslessJson(new JsonSerializerOptions { TypeInfoResolver = resolver }, GroupLevel.Newest);

        Assert.Contains("Value is a Guid, a kind of type that Actors cannot check", json.WhyUnreadable(typeof(Holder<Guid>)));
        Assert.Contains("Value is a Guid, a kind of type that Actors cannot check", json.Shapes.WhyUnsupported(typeof(Holder<Guid>)));
    }

    public union Payment(Card, string, int);

    public union Secret(Hidden, string);

    [JsonUnion(TypeClassifier = typeof(AlwaysCard))]
    public union Misread(Card, Cash);

    [JsonConverter(typeof(CentsConverter))]
    public union Converted(Card, Cash);

    public sealed record Card(long Cents);

    public sealed record Cash(long Cents);

    public sealed record Holder<T>(T Value);

    public sealed record Order(Payment[] All, HashSet<Payment> Distinct, Dictionary<int, Payment> ByPlace, Payment? First);

    public sealed class Hidden(long cents)
    {
        public Hidden() : this(0)
        {
        }

        public override string ToString() => $"{cents}";
    }

    public sealed class AlwaysCard : JsonTypeClassifierFactory<Misread>
    {
        public override JsonTypeClassifier CreateJsonClassifier(JsonTypeClassifierContext context, JsonSerializerOptions options) =>
            (ref _) => typeof(Card);
    }

    public sealed class CentsConverter : JsonConverter<Converted>
    {
        public override Converted Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.GetInt64() is var cents && cents < 0 ? new Cash(~cents) : new Card(cents);

        public override void Write(Utf8JsonWriter writer, Converted value, JsonSerializerOptions options) =>
            writer.WriteNumberValue(value switch { Card card => card.Cents, Cash cash => ~cash.Cents });
    }
}
