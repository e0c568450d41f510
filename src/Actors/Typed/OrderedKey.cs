using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using Actors.Replication.KeyValue;

namespace Actors.Typed;

/// <summary>A key of a collection that sorts by the values of its parts: numbers, times and texts. Later parts break ties.</summary>
/// <remarks>
/// A key comes before all longer keys that begin with its parts. The default has no parts, and comes first. Use the same type in the same
/// position of all keys of a collection. Collections store the text of <see cref="ToString"/> with any codec, so that text never changes.
/// The key of the collection must be this type itself, and not a record that has one. A key does not give its parts back.
/// </remarks>
[JsonConverter(typeof(OrderedKeyJsonConverter))]
public readonly record struct OrderedKey : IComparable<OrderedKey>
{
    private const char Separator = ' ';

    private static readonly Regex Parts =
        new(@"\A(?:(?:\A| )(?>-?[0-9]{2}:[0-9.]+~?|[0-9]{4}-[-0-9T:.]{22}Z|'(?:[^\0- ]| [\^-~])*))*\z", RegexOptions.Compiled);

    private readonly string? _text;

    private OrderedKey(string text) => _text = text.Length > 0 ? text : null;

    /// <summary>A key with one number. 1.0 equals 1.00. For a descending order, negate the number.</summary>
    [OverloadResolutionPriority(1)]     // a whole number fits each overload, and only this one keeps all its digits
    public static OrderedKey Of(decimal number) => new(TextOf(number));

    /// <summary>The key of the number's <see cref="RoundedDecimal"/>. So 19.99 equals 19.99m, and 0.1 + 0.2 equals 0.3.</summary>
    /// <inheritdoc cref="RoundedDecimal.Of(double)" path="/exception"/>
    public static OrderedKey Of(double number) => Of(RoundedDecimal.Of(number));

    /// <inheritdoc cref="Of(double)"/>
    public static OrderedKey Of(float number) => Of(RoundedDecimal.Of(number));

    /// <summary>A key with one instant. The offset does not count.</summary>
    public static OrderedKey Of(DateTimeOffset time) => new(time.UtcDateTime.ToString("O", CultureInfo.InvariantCulture));

    /// <summary>A key with one text. Texts are ordered by their code points.</summary>
    /// <exception cref="ArgumentException">The text is not valid Unicode.</exception>
    public static OrderedKey Of(string text) => new(TextOf(text));

    /// <summary>Reads the text of <see cref="ToString"/>.</summary>
    /// <exception cref="FormatException">It is another text.</exception>
    public static OrderedKey Parse(string text) => Parts.IsMatch(text)
        ? new(text)
        : throw new FormatException($"the text is no {nameof(OrderedKey)}: pass the result of its {nameof(ToString)}");

    /// <summary>Reads the text of <see cref="ToString"/>. With it, a route of ASP.NET Core takes a key as a parameter.</summary>
    public static bool TryParse(string? text, out OrderedKey key)
    {
        var isKey = text is not null && Parts.IsMatch(text);
        key = isKey ? new(text!) : default;
        return isKey;
    }

    /// <summary>Compares in the order of a collection.</summary>
    public static bool operator <(OrderedKey left, OrderedKey right) => left.CompareTo(right) < 0;

    /// <inheritdoc cref="op_LessThan"/>
    public static bool operator <=(OrderedKey left, OrderedKey right) => left.CompareTo(right) <= 0;

    /// <inheritdoc cref="op_LessThan"/>
    public static bool operator >(OrderedKey left, OrderedKey right) => left.CompareTo(right) > 0;

    /// <inheritdoc cref="op_LessThan"/>
    public static bool operator >=(OrderedKey left, OrderedKey right) => left.CompareTo(right) >= 0;

    /// <summary>This key with a further part.</summary>
    [OverloadResolutionPriority(1)]
    public OrderedKey Then(decimal number) => Append(Of(number));

    /// <inheritdoc cref="Then(decimal)"/>
    public OrderedKey Then(double number) => Append(Of(number));

    /// <inheritdoc cref="Then(decimal)"/>
    public OrderedKey Then(float number) => Append(Of(number));

    /// <inheritdoc cref="Then(decimal)"/>
    public OrderedKey Then(DateTimeOffset time) => Append(Of(time));

    /// <inheritdoc cref="Then(decimal)"/>
    public OrderedKey Then(string text) => Append(Of(text));

    /// <inheritdoc cref="op_LessThan"/>
    public int CompareTo(OrderedKey other) => ToBytes().AsSpan().SequenceCompareTo(other.ToBytes());

    /// <summary>The parts with spaces between them, such as <c>2027-01-04T09:30:00.0000000Z 02:17</c>.</summary>
    public override string ToString() => _text ?? "";

    internal byte[] ToBytes() => Encoding.UTF8.GetBytes(ToString());

    // The number of whole digits comes first, so 9 is 01:9 and 10 is 02:10.
    // A negative number has the complement of each digit, and ends with a character above all digits: -10 is -97:89~.
    private static string TextOf(decimal number)
    {
        var digits = Math.Abs(number).ToString("0.############################", CultureInfo.InvariantCulture);
        var wholeDigits = digits.Split('.')[0].Length;
        var magnitude = string.Create(CultureInfo.InvariantCulture, $"{wholeDigits:00}:{digits}");
        return number >= 0 ? magnitude : $"-{string.Concat(magnitude.Select(Complement))}~";

        static char Complement(char c) => char.IsAsciiDigit(c) ? (char)('0' + '9' - c) : c;
    }

    // A space or control character becomes a space and one of ^ to ~. No part begins with those, so the end of a text comes first.
    private static string TextOf(string text)
    {
        _ = KeyValueText.Bytes(text);
        var escaped = new StringBuilder("'", text.Length + 1);
        foreach (var c in text)
        {
            if (c <= Separator)
                escaped.Append(Separator).Append((char)('^' + c));
            else
                escaped.Append(c);
        }

        return escaped.ToString();
    }

    private OrderedKey Append(OrderedKey part) => _text is null ? part : new($"{_text}{Separator}{part._text}");
}
