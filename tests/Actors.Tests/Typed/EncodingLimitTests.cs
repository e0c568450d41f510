using System.Text.Json;
using Actors.Replication;
using Actors.Typed;
using CsCheck;

namespace Actors.Tests.TypedTests;

public sealed class EncodingLimitTests
{
    private const int Limit = 70_000;

    private static readonly JsonSerializerOptions Indented = new() { WriteIndented = true };
    private static readonly LosslessJson Json = new(JsonCodec.Default.Options, GroupLevel.Newest);

    [Fact]
    public void A_value_within_the_limit_has_the_same_bytes_as_without_one() =>
        Gen.Dictionary(Gen.String, Gen.String.Array[0, 5])[0, 20].Select(Gen.Bool).Sample((value, isIndented) =>
        {
            var options = isIndented ? Indented : JsonCodec.Default.Options;
            using var limit = new EncodingLimit(Limit * 10);

            Assert.Equal(JsonSerializer.SerializeToUtf8Bytes(value, options), new LosslessJson(options, level: 0).EncodeUnchecked(value));
        });

    [Theory]
    [InlineData('x', 1)]
    [InlineData('\0', 6)]
    public void A_text_that_just_fits_is_written(char letter, int bytesEach)
    {
        var letters = (Limit - 2) / bytesEach;
        using var limit = new EncodingLimit(Limit);

        Assert.Equal((letters * bytesEach) + 2, Json.EncodeUnchecked(new string(letter, letters)).Length);
    }

    [Fact]
    public void A_value_far_over_the_limit_is_not_copied()
    {
        object[] values = [new string('x', 10_000_000), new string('"', 10_000_000), new byte[10_000_000], new int[10_000_000]];
        using var limit = new EncodingLimit(Limit);

        foreach (var value in values)
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            Assert.Throws<EncodingLimitException>(() => Json.EncodeUnchecked(value));
            Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 2_000_000);
        }
    }
}
