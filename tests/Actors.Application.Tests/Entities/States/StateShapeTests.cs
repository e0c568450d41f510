using System.Text.Json.Serialization;
using Actors.EntityRuntime;

namespace Actors.Application.Tests.Durable;

public sealed class StateShapeTests
{
    private enum Direction { In, Out }

    private enum Renumbered { Out, In }

    [Theory]
    [InlineData(typeof(Plain), typeof(Renamed))]
    [InlineData(typeof(Plain), typeof(WithHidden))]
    [InlineData(typeof(Plain), typeof(Box<long>))]
    [InlineData(typeof(Box<long>), typeof(Box<string>))]
    [InlineData(typeof(Box<Direction>), typeof(Box<Renumbered>))]
    [InlineData(typeof(Box<List<Plain>>), typeof(Box<HashSet<Plain>>))]
    [InlineData(typeof(Box<Dictionary<string, Plain>>), typeof(Box<Dictionary<string, Renamed>>))]
    [InlineData(typeof(Box<Payment>), typeof(Box<NewerPayment>))]
    public void The_shape_of_a_state_changes_with_its_JSON_and_its_subtypes(Type before, Type after) =>
        Assert.NotEqual(ShapeOf(before).Hash, ShapeOf(after).Hash);

    [Theory]
    [InlineData(typeof(Plain), typeof(RenamedInCode))]
    [InlineData(typeof(Plain), typeof(WithComputed))]
    [InlineData(typeof(Box<List<Plain>>), typeof(Box<RenamedInCode[]>))]
    public void The_shape_of_a_state_stays_while_its_JSON_does(Type before, Type after) =>
        Assert.Equal(ShapeOf(before).Hash, ShapeOf(after).Hash);

    [Fact]
    public void The_shape_of_a_state_covers_the_named_types_that_derive_from_it() => Assert.NotEqual(
        new StateShape(typeof(object), [typeof(Plain)], StateJson.Default).Hash,
        new StateShape(typeof(object), [typeof(Renamed)], StateJson.Default).Hash);

    private static StateShape ShapeOf(Type type) => new(type, [type], StateJson.Default);

    private sealed record Box<T>(T Value);

    private sealed record Plain(long Cents);

    private sealed record Renamed([property: JsonPropertyName("cents")] long Cents);

    private sealed record RenamedInCode([property: JsonPropertyName("Cents")] long Amount);

    private sealed record WithHidden(long Cents, [property: JsonIgnore] bool IsBlocked);

    private sealed record WithComputed(long Cents)
    {
        public long Euros => Cents / 100;
    }

    [JsonDerivedType(typeof(Card), "card")]
    private abstract record Payment;

    private sealed record Card(long Cents) : Payment;

    [JsonDerivedType(typeof(NewerCard), "card")]
    private abstract record NewerPayment;

    private sealed record NewerCard(long Cents, long Fee) : NewerPayment;
}
