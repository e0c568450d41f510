using System.Text.Json.Serialization;
using Actors.Hosting;
using Actors.Hosting.NamedTypes;
using CsCheck;

namespace Actors.Application.Tests.NamedTypes;

public sealed class PlainTypeTests
{
    [Theory]
    [InlineData(typeof(Empty), true)]
    [InlineData(typeof(Whole), true)]
    [InlineData(typeof(Open), false)]
    [InlineData(typeof(Doubling), false)]
    [InlineData(typeof(Swapping), false)]
    [InlineData(typeof(Ignoring), false)]
    [InlineData(typeof(Hiding), false)]
    [InlineData(typeof(Untyped), false)]
    [InlineData(typeof(Linked), false)]
    [InlineData(typeof(Doubling[]), false)]
    public void Only_a_sealed_record_that_stores_its_plain_parameters_is_plain(Type type, bool isPlain) =>
        Assert.Equal(isPlain, PlainTypes.IsPlain(type));

    [Fact]
    public void The_read_back_finds_nothing_in_a_value_that_is_spared_it()
    {
        var json = NamedJson.Create(new NamedTypeOptions());
        var texts = Gen.String[Gen.Char['\0', '\uffff'], 0, 8].Array[0, 3];
        var values = Gen.Select(
            texts, Gen.Long.Nullable(), Gen.Double.Where(double.IsFinite), Gen.Decimal, Gen.DateTimeOffset, Gen.TimeSpan,
            (items, number, share, price, time, wait) => new Whole(items, number, share, price, time, wait, new Empty()));

        values.Sample(
            value =>
            {
                var bytes = json.EncodeUnchecked(value);
                return PlainTypes.MayHaveBrokenText(bytes) || json.Check(value, bytes) is [];
            },
            iter: 2_000);
    }

    public sealed record Empty;

    public sealed record Whole(string[] Items, long? Number, double Share, decimal Price, DateTimeOffset Time, TimeSpan Wait, Empty Inner);

    public record Open(int Number);

    public sealed record Doubling(int Number)
    {
        public int Number { get; } = 2 * Number;
    }

    public sealed record Swapping(int First, int Second)
    {
        public int First { get; } = Second;

        public int Second { get; } = First;
    }

    public sealed record Ignoring([property: JsonIgnore] int Number);

    public sealed record Hiding(int Number)
    {
        internal int Hidden { get; set; }
    }

    public sealed record Untyped(object Value);

    public sealed record Linked(int Number, Linked? Next);
}
