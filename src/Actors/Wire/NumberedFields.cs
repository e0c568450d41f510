using System.Text;

namespace Actors.Wire;

/// <summary>The lowest three bits of a field's tag. The layout is that of Protocol Buffers, with two of its wire types.</summary>
internal enum WireType { Varint = 0, Bytes = 2 }

/// <summary>Writes numbered fields, for all new messages and records. A number never gets another meaning.</summary>
internal readonly struct FieldWriter(ByteWriter output)
{
    public const int MaxNumber = (1 << 29) - 1;

    /// <summary>The bytes of a message, which may also be a field of another one.</summary>
    public static byte[] Encode(Action<FieldWriter> write)
    {
        var bytes = new ByteWriter();
        write(new FieldWriter(bytes));
        return bytes.ToArray();
    }

    public void Int64(int number, long value)
    {
        Tag(number, WireType.Varint);
        Varint((ulong)value);
    }

    public void Bool(int number, bool value) => Int64(number, value ? 1 : 0);

    public void Bytes(int number, ReadOnlySpan<byte> value)
    {
        Tag(number, WireType.Bytes);
        Varint((ulong)value.Length);
        output.Raw(value);
    }

    public void Text(int number, string value)
    {
        var length = Encoding.UTF8.GetByteCount(value);
        Tag(number, WireType.Bytes);
        Varint((ulong)length);
        output.Advance(Encoding.UTF8.GetBytes(value, output.GetSpan(length)));
    }

    private void Tag(int number, WireType type)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(number, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(number, MaxNumber);
        Varint(((ulong)number << 3) | (uint)type);
    }

    private void Varint(ulong value)
    {
        for (; value >= 0x80; value >>= 7)
            output.Byte((byte)(value | 0x80));
        output.Byte((byte)value);
    }
}

/// <summary>Reads the fields of a <see cref="FieldWriter"/>. A field that the caller does not ask for is skipped.</summary>
/// <example>
/// <code>
/// for (var field = new FieldReader(bytes); field.Next();)
///     order = field.Number switch { 1 => order with { Id = field.Int64() }, 2 => order with { Item = field.Text() }, _ => order };
/// </code>
/// </example>
internal ref struct FieldReader(ReadOnlyMemory<byte> input)
{
    private ByteReader _reader = new(input);
    private WireType _type;
    private ulong _value;       // of bytes, their length

    public int Number { get; private set; }

    /// <summary>Goes to the next field. False at the end.</summary>
    /// <exception cref="MalformedException">The bytes are no whole field.</exception>
    public bool Next()
    {
        if (_reader.Remaining == 0)
            return false;
        var tag = Varint();
        _type = (WireType)(tag & 7);
        if (tag >> 3 is 0 or > FieldWriter.MaxNumber || _type is not (WireType.Varint or WireType.Bytes))
            throw new MalformedException($"{tag} is not the tag of a field");
        Number = (int)(tag >> 3);
        _value = Varint();
        if (_type is WireType.Bytes)
            _reader.Raw(int.CreateSaturating(_value));
        return true;
    }

    public readonly long Int64() => (long)ValueOf(WireType.Varint);

    public readonly bool Bool() => Int64() != 0;

    /// <summary>A slice of the input, not a copy.</summary>
    public readonly ReadOnlyMemory<byte> Bytes()
    {
        var length = (int)ValueOf(WireType.Bytes);
        return input.Slice(input.Length - _reader.Remaining - length, length);
    }

    public readonly string Text() => Encoding.UTF8.GetString(Bytes().Span);

    private readonly ulong ValueOf(WireType type) =>
        type == _type ? _value : throw new MalformedException($"field {Number} has the type {_type}, and not {type}");

    private ulong Varint()
    {
        var value = 0UL;
        for (var shift = 0; ; shift += 7)
        {
            var next = _reader.Byte();
            if (shift == 63 && next > 1)
                throw new MalformedException("a number has more than 64 bits");
            value |= (next & 0x7FUL) << shift;
            if (next < 0x80)
                return value;
        }
    }
}
