using System.Globalization;
using System.Runtime.CompilerServices;

namespace Actors.Typed;

/// <summary>Turns a binary number into the decimal that people mean by it: 19.99, where a cast gives 19.98999….</summary>
/// <remarks>The result has the digits of the cast of .NET 10. Stored keys and replayed events depend on them, so they stay.</remarks>
public static class RoundedDecimal
{
    private const int MaxScale = 28;
    private const int LeastExponent = -95;

    /// <summary>2 to the power of 96.</summary>
    private const double Limit = 79228162514264337593543950336d;

    private static readonly double[] PowersOfTen =
        [.. Enumerable.Range(0, MaxScale + 1).Select(power => double.Parse($"1e{power}", CultureInfo.InvariantCulture))];

    /// <summary>Rounds to 15 significant digits.</summary>
    /// <exception cref="OverflowException">No decimal is as large, or it is not a number.</exception>
    public static decimal Of(double number) => Round(number, digits: 15);

    /// <summary>Rounds to 7 significant digits.</summary>
    /// <inheritdoc cref="Of(double)" path="/exception"/>
    public static decimal Of(float number) => Round(number, digits: 7);

    /// <summary>Keeps a decimal or a whole number as it is.</summary>
    [OverloadResolutionPriority(1)]
    public static decimal Of(decimal number) => number;

    // The scaling is binary, and rounds by itself. So the last digit may differ from that in a text of the number.
    private static decimal Round(double number, int digits)
    {
        var magnitude = Math.Abs(number);
        if (magnitude is not < Limit)
            throw new OverflowException("the number does not fit a decimal: pass a finite one below 7.9e28");
        var exponent = Math.ILogB(magnitude);
        if (exponent < LeastExponent)
            return 0;

        var wholeDigits = 1 + (int)Math.Floor((exponent + 1) * 0.30103);        // or one less
        var scale = Math.Min(digits - wholeDigits, MaxScale);
        if (scale == -1 && magnitude < PowersOfTen[digits])
            scale = 0;
        var scaled = scale >= 0 ? magnitude * PowersOfTen[scale] : magnitude / PowersOfTen[-scale];
        if (scaled < PowersOfTen[digits - 1] && scale < MaxScale)
        {
            scaled *= 10;
            scale++;
        }

        return Compose((long)Math.Round(scaled), scale, Math.Max(scale - (digits - 1), 0), isNegative: number < 0);
    }

    /// <param name="leastScale">Zeros at the end are dropped down to this scale.</param>
    private static decimal Compose(long significand, int scale, int leastScale, bool isNegative)
    {
        if (significand == 0)
            return 0;
        for (; scale > leastScale && significand % 10 == 0; scale--)
            significand /= 10;
        var result = new decimal((int)significand, (int)(significand >> 32), hi: 0, isNegative, (byte)Math.Max(scale, 0));
        for (; scale < 0; scale++)
            result *= 10;
        return result;
    }
}
