using System.Text.Json;
using Actors.Replication;

namespace Actors.Typed;

/// <summary>Turns the commands, replies, keys and values of a typed state machine into bytes and back. Equal values must give equal bytes on every node.</summary>
public interface IValueCodec
{
    /// <summary>The bytes of <paramref name="value"/>.</summary>
    byte[] Encode<T>(T value);

    /// <summary>Reads a value. Throws an exception when the bytes are not a <typeparamref name="T"/>.</summary>
    T Decode<T>(ReadOnlySpan<byte> bytes);
}

/// <summary>The codec of System.Text.Json. A base type lists its derived types with <c>[JsonDerivedType]</c>, and no other type is read.</summary>
/// <param name="options">The settings of the serializer.</param>
public sealed class JsonCodec(JsonSerializerOptions options) : IValueCodec
{
    /// <summary>Writes public properties and fields, so tuples work too.</summary>
    public static JsonCodec Default { get; } = new(new JsonSerializerOptions { IncludeFields = true });

    internal JsonSerializerOptions Options => options;

    /// <summary>What groups and their clients use. The methods of this class stay as they are, because old log entries need them.</summary>
    internal IValueCodec Lossless => field ??= new LosslessJson(options, GroupLevel.StructDefaults);

    private IValueCodec WithoutStructDefaults => field ??= new LosslessJson(options, GroupLevel.ComparedObjects);

    private IValueCodec WithoutObjectChecks => field ??= new LosslessJson(options, GroupLevel.WholeValues);

    private IValueCodec WithoutTypeChecks => field ??= new LosslessJson(options, GroupLevel.LosslessJson);

    /// <inheritdoc/>
    public byte[] Encode<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value, options);

    /// <inheritdoc/>
    public T Decode<T>(ReadOnlySpan<byte> bytes) => JsonSerializer.Deserialize<T>(bytes, options)!;

    /// <summary>What a group uses at a <see cref="GroupLevel"/>. All levels write the same bytes.</summary>
    internal IValueCodec At(int level) => level switch
    {
        >= GroupLevel.StructDefaults => Lossless,
        >= GroupLevel.ComparedObjects => WithoutStructDefaults,
        GroupLevel.WholeValues => WithoutObjectChecks,
        GroupLevel.LosslessJson => WithoutTypeChecks,
        _ => this,
    };
}
