using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Actors.Typed;
using CsCheck;

namespace Actors.Tests.TypedTests;

public sealed class RoundedDecimalTests
{
    [Fact]
    public void A_price_stays_the_decimal_that_was_written() =>
        Gen.Long[-999_999_999_999_999, 999_999_999_999_999].Sample(cents => Assert.Equal(cents / 100m, RoundedDecimal.Of(cents / 100d)));

    /// <summary>The expected hashes are those of <c>(decimal)number</c> on .NET 10.0.12.</summary>
    [Fact]
    public void Sixty_thousand_numbers_get_the_digits_of_the_cast_that_stored_data_has()
    {
        Assert.Equal("08d65e7c846ed932", HashOf(RoundedDecimal.Of));
        Assert.Equal("cf74dd7a1ffd24b0", HashOf(number => RoundedDecimal.Of((float)number)));
    }

    [Theory]
    [InlineData(double.NaN)]
    [InlineData(double.NegativeInfinity)]
    [InlineData(8e28)]
    public void A_number_beyond_the_decimals_is_refused(double number) => Assert.Throws<OverflowException>(() => RoundedDecimal.Of(number));

    [Fact]
    public void An_ordered_key_of_a_binary_number_is_that_of_its_decimal_and_whole_numbers_stay_exact()
    {
        Assert.Equal(OrderedKey.Of(19.99m).Then(0.3m).Then(-2.7m), OrderedKey.Of(19.99).Then(0.1 + 0.2).Then(-2.7f));
        Assert.Equal(OrderedKey.Of(19.99m), OrderedKey.Of(19.99f));
        Assert.Equal(123_456_789m, RoundedDecimal.Of(123_456_789));
        Assert.Equal("19:9223372036854775807 01:7", OrderedKey.Of(long.MaxValue).Then(7).ToString());
    }

    private static string HashOf(Func<double, decimal> round)
    {
        var random = new Random(1);
        var text = new StringBuilder();
        for (var i = 0; i < 20_000; i++)
        {
            var quotient = random.Next(1_000_000) / (double)random.Next(1, 1_000);
            var anySize = Math.ScaleB(random.NextDouble() - 0.5, random.Next(-100, 96));
            var power = double.Parse($"1e{random.Next(-30, 29)}", CultureInfo.InvariantCulture);
            var nearPower = power * (1 + (random.Next(-20, 20) * 1e-16));
            text.Append(CultureInfo.InvariantCulture, $"{round(quotient)} {round(anySize)} {round(nearPower)} ");
        }

        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text.ToString())))[..16];
    }
}
