using System.Buffers.Binary;
using System.Globalization;
using System.Reflection;
using System.Text;
using Actors.Typed;
using Actors.Wire;

namespace Actors.Indexes;

/// <summary>The ways in which a value becomes bytes. The names are a part of a layout's hash, so they stay.</summary>
internal enum KeyKind
{
    None,
    Text,
    Integer,
    Decimal,
    Real,
    Guid,
    Instant,
    DateTime,
    Date,
    TimeOfDay,
    Duration,
}

/// <summary>One member of an index's key. Its bytes have the order of its values, and none are the beginning of others.</summary>
internal sealed class KeyPart(PropertyInfo member, IndexKeyAttribute options)
{
    private const byte NullTag = 1;
    private const byte ValueTag = 2;

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    public PropertyInfo Member => member;

    public KeyKind Kind { get; } = KindOf(member.PropertyType);

    public bool IsDescending => options.Descending;

    public bool HasTotals => options.Totals;

    /// <summary>The bytes of all values but null begin with this.</summary>
    public byte[] AnyValue => [IsDescending ? unchecked((byte)~ValueTag) : ValueTag];

    public static KeyKind KindOf(Type type) => (Nullable.GetUnderlyingType(type) ?? type) switch
    {
        var each when each == typeof(Guid) => KeyKind.Guid,
        var each when each == typeof(DateTimeOffset) => KeyKind.Instant,
        var each when each == typeof(DateOnly) => KeyKind.Date,
        var each when each == typeof(TimeOnly) => KeyKind.TimeOfDay,
        var each when each == typeof(TimeSpan) => KeyKind.Duration,
        var each => Type.GetTypeCode(each) switch
        {
            TypeCode.String => KeyKind.Text,
            >= TypeCode.Boolean and <= TypeCode.Int64 => KeyKind.Integer,
            TypeCode.UInt64 or TypeCode.Decimal => KeyKind.Decimal,
            TypeCode.Single or TypeCode.Double => KeyKind.Real,
            TypeCode.DateTime => KeyKind.DateTime,
            _ => KeyKind.None,
        },
    };

    /// <summary>The length of this part at the beginning of some bytes; 0 for null.</summary>
    public int LengthIn(ReadOnlySpan<byte> bytes) => Kind switch
    {
        _ when !bytes.StartsWith(AnyValue) => 0,
        KeyKind.Text or KeyKind.Decimal => bytes.IndexOf(IsDescending ? byte.MaxValue : byte.MinValue) + 1,
        KeyKind.Guid => 1 + (2 * sizeof(long)),
        _ => 1 + sizeof(long),
    };

    /// <inheritdoc cref="Write" path="/exception"/>
    public byte[] BytesOf(object? value)
    {
        var bytes = new ByteWriter(32);
        Write(value, bytes);
        return bytes.ToArray();
    }

    /// <exception cref="ArgumentException">The value has no place in an order.</exception>
    public void Write(object? value, ByteWriter key)
    {
        var start = key.Length;
        key.Byte(value is null ? NullTag : ValueTag);
        if (value is not null)
            WriteValue(value, key);
        if (!IsDescending)
            return;
        var length = key.Length - start;
        key.Truncate(start);
        foreach (ref var each in key.GetSpan(length)[..length])
            each = (byte)~each;
        key.Advance(length);
    }

    private static void WriteNumber(long number, ByteWriter key) => key.Int64(BinaryPrimitives.ReverseEndianness(number ^ long.MinValue));

    private void WriteValue(object value, ByteWriter key)
    {
        var culture = CultureInfo.InvariantCulture;
        switch (value)
        {
            case string text: WriteText(text, key); break;
            case Guid id: key.Raw(id.ToByteArray(bigEndian: true)); break;
            case DateTimeOffset time: WriteNumber(time.UtcTicks, key); break;
            case DateTime { Kind: DateTimeKind.Local } time: WriteNumber(time.ToUniversalTime().Ticks, key); break;
            case DateTime time: WriteNumber(time.Ticks, key); break;
            case DateOnly date: WriteNumber(date.DayNumber, key); break;
            case TimeOnly time: WriteNumber(time.Ticks, key); break;
            case TimeSpan duration: WriteNumber(duration.Ticks, key); break;
            case double or float: WriteReal(Convert.ToDouble(value, culture), key); break;
            case var _ when Kind is KeyKind.Decimal: WriteText(OrderedKey.Of(Convert.ToDecimal(value, culture)).ToString(), key); break;
            default: WriteNumber(Convert.ToInt64(value, culture), key); break;
        }
    }

    // UTF-8 never has the byte 255, so each byte can be raised by one. The zero is then free for the end.
    private void WriteText(string text, ByteWriter key)
    {
        var bytes = key.GetSpan(StrictUtf8.GetMaxByteCount(text.Length));
        int length;
        try
        {
            length = StrictUtf8.GetBytes(text, bytes);
        }
        catch (EncoderFallbackException)
        {
            throw new ArgumentException($"{member.Name} is no valid Unicode: it has half of a surrogate pair");
        }

        foreach (ref var each in bytes[..length])
            each++;
        key.Advance(length);
        key.Byte(0);
    }

    // The bits of a negative number grow as it falls. Adding zero turns -0 into 0.
    private void WriteReal(double number, ByteWriter key)
    {
        if (double.IsNaN(number))
            throw new ArgumentException($"{member.Name} is NaN, which has no order: use null");
        var bits = BitConverter.DoubleToInt64Bits(number + 0.0);
        WriteNumber(bits < 0 ? bits ^ long.MaxValue : bits, key);
    }
}
