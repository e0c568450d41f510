using System.Text.Json.Serialization;
using Actors.Replication;
using Actors.Typed;

namespace Actors.Application.Tests.Contracts;

public sealed class StructDefaultTests
{
    private static readonly IValueCodec Codec = JsonCodec.Default.At(GroupLevel.StructDefaults);

    [Fact]
    public void A_member_that_the_json_lacks_gets_its_default_and_a_stored_zero_stays()
    {
        Assert.Equal(new Line("tea", 1, "EUR"), Codec.Decode<Line>("""{"Item":"tea"}"""u8));
        Assert.Equal(new Line("tea", 1, "EUR"), CompiledCode.Json.Decode<Line?[]>("""[{"Item":"tea"}]"""u8)[0]);
        Assert.Equal(default, Codec.Decode<Line>(Codec.Encode(default(Line))));
    }

    [Fact]
    public void A_group_below_the_level_reads_as_the_last_release() => Assert.Equal(
        new Line("tea", 0, Currency: null), JsonCodec.Default.At(GroupLevel.StructDefaults - 1).Decode<Line>("""{"Item":"tea"}"""u8));

    [Fact]
    public void A_member_that_is_left_out_for_its_zero_is_read_as_zero() =>
        Assert.Equal(new Sparse(0), Codec.Decode<Sparse>(Codec.Encode(new Sparse(0))));

    [Fact]
    public void Each_value_gets_a_list_of_its_own_from_an_initializer()
    {
        var both = Codec.Decode<Tagged[]>("[{},{}]"u8);

        Assert.Equal(["new"], both[0].Tags);
        Assert.NotSame(both[0].Tags, both[1].Tags);
    }

    [Fact]
    public void A_constructor_that_checks_its_arguments_still_gives_its_defaults() =>
        Assert.Equal(new Checked("tea", 3), Codec.Decode<Checked>("""{"Item":"tea"}"""u8));

    private readonly record struct Line(string Item, int Count = 1, string? Currency = "EUR");

    private readonly record struct Sparse([property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Count = 1);

    private readonly record struct Tagged(int Number)
    {
        public List<string> Tags { get; init; } = ["new"];
    }

    private readonly record struct Checked(string Item, int Count = 3)
    {
        public string Item { get; init; } = Item ?? throw new ArgumentNullException(nameof(Item));
    }
}
