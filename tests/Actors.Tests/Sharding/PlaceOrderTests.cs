using System.Text;
using Actors.Sharding;
using Actors.Storage;
using CsCheck;

namespace Actors.Tests.ShardingTests;

public sealed class PlaceOrderTests
{
    private static readonly Gen<PlaceOrder> AnyOrder = Gen.Select(Gen.Int[0, 3], Gen.Bool, Gen.Bool).Select((parts, isSorted, hasHomes) => new PlaceOrder(parts, isSorted, hasHomes));

    private static readonly byte[] Letters = [(byte)'a', (byte)'b', (byte)'/', 0, 1, byte.MaxValue];

    private static readonly Gen<byte[]> AnyKey = Gen.Int[0, Letters.Length - 1].Array[0, 8].Select(rest => (byte[])[.. "eu/"u8, .. rest.Select(letter => Letters[letter])]);

    [Fact]
    public void The_place_ends_where_the_key_begins() => Gen.Select(AnyOrder, AnyKey).Sample((order, key) =>
    {
        if (ShardKey.TryGet(key, order.Parts, out var shardKey) && order.PlaceOf(shardKey) is var place)
            Assert.Equal(place.Length, order.LengthIn([.. place, .. key]));
    });

    [Fact]
    public void No_place_is_the_beginning_of_another() => Gen.Select(AnyOrder, AnyKey, AnyKey).Sample((order, first, second) =>
    {
        if (!ShardKey.TryGet(first, order.Parts, out var one) || !ShardKey.TryGet(second, order.Parts, out var other) || one.SequenceEqual(other))
            return;
        Assert.False(order.PlaceOf(one).AsSpan().StartsWith(order.PlaceOf(other)));
    });

    [Fact]
    public void Sorted_places_are_in_the_order_of_their_shard_keys() => Gen.Select(Gen.Int[0, 3], AnyKey, AnyKey).Sample((parts, first, second) =>
    {
        var order = new PlaceOrder(parts, IsSorted: true);
        if (ShardKey.TryGet(first, parts, out var one) && ShardKey.TryGet(second, parts, out var other))
            Assert.Equal(Math.Sign(one.SequenceCompareTo(other)), Math.Sign(BytesComparer.Instance.Compare(order.PlaceOf(one), order.PlaceOf(other))));
    });

    [Fact]
    public void The_range_of_a_prefix_has_the_places_of_all_its_keys() => Gen.Select(AnyOrder, AnyKey, Gen.Int[0, 11]).Sample((order, key, length) =>
    {
        if (ShardKey.TryGet(key, order.Parts, out var shardKey))
            Assert.True(order.RangeOf(key.AsSpan(0, Math.Min(length, key.Length))).Contains(order.PlaceOf(shardKey)));
    });

    [Theory]
    [InlineData("", "places 0 to end")]
    [InlineData("e", "places 0 to end")]
    [InlineData("eu/", "places 657500 to 657501")]
    public void A_prefix_with_a_region_has_only_the_places_of_that_region(string prefix, string range)
        => Assert.Equal(range, new PlaceOrder(0, HasHomes: true).RangeOf(Encoding.UTF8.GetBytes(prefix)).ToString());

    [Fact]
    public void A_place_without_its_end_is_no_place() => Gen.Select(AnyOrder, AnyKey).Sample((order, key) =>
    {
        if (ShardKey.TryGet(key, order.Parts, out var shardKey) && order.PlaceOf(shardKey) is var place)
            Assert.All(Enumerable.Range(0, place.Length), length => Assert.Equal(-1, order.LengthIn(place.AsSpan(0, length))));
    });

    [Fact]
    public void A_place_in_any_bytes_ends_within_them() => Gen.Select(AnyOrder, Gen.Byte.Array[0, 12]).Sample((order, bytes) =>
        Assert.InRange(order.LengthIn(bytes), -1, bytes.Length));
}
