using System.Text;
using Actors.Sharding;

namespace Actors.Tests.ShardingTests;

public sealed class ShardKeyTests
{
    [Fact]
    public void The_hash_of_a_shard_key_never_changes()
    {
        Assert.Equal("2D06800538D394C2", Convert.ToHexString(ShardKey.Hash(default)));
        Assert.Equal("060A64ED99A3B838", Convert.ToHexString(ShardKey.Hash("orders/17"u8)));
    }

    [Theory]
    [InlineData("orders/17/lines/3", 0, "orders/17/lines/3")]
    [InlineData("orders/17/lines/3", 1, "orders")]
    [InlineData("orders/17/lines/3", 2, "orders/17")]
    [InlineData("orders/17", 2, "orders/17")]
    [InlineData("orders/", 2, "orders/")]
    [InlineData("orders", 2, null)]
    [InlineData("", 1, "")]
    public void The_shard_key_is_the_first_parts_of_a_key(string key, int parts, string? expected)
    {
        var found = ShardKey.TryGet(Encoding.UTF8.GetBytes(key), parts, out var shardKey);
        Assert.Equal(expected, found ? Encoding.UTF8.GetString(shardKey) : null);
    }

    [Theory]
    [InlineData("orders/17/", 2, "orders/17")]
    [InlineData("orders/17", 2, null)]      // orders/170 begins with it too
    [InlineData("orders/17", 0, null)]
    public void Keys_with_a_prefix_have_one_shard_key_if_the_prefix_contains_it(string prefix, int parts, string? expected)
    {
        var found = ShardKey.TryGetCommon(Encoding.UTF8.GetBytes(prefix), parts, out var shardKey);
        Assert.Equal(expected, found ? Encoding.UTF8.GetString(shardKey) : null);
    }
}
