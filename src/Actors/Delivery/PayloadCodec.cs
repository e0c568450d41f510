using System.Text;

namespace Actors.Delivery;

/// <summary>Converts the messages and replies of one link to bytes and back. Types that it does not name are never deserialized.</summary>
/// <remarks>One actor uses it at a time. When it throws on a message's bytes, only that message is refused.</remarks>
public interface IPayloadCodec
{
    /// <summary>Returns the bytes of <paramref name="message"/>. The link copies them, so the next call may use the same buffer.</summary>
    /// <exception cref="ArgumentException">The codec does not take messages of this type. The text says which types it takes.</exception>
    ReadOnlyMemory<byte> Encode(object message);

    /// <summary>Returns the message that <see cref="Encode"/> was given.</summary>
    object Decode(ReadOnlyMemory<byte> payload);
}

/// <summary>Ready-made codecs.</summary>
public static class PayloadCodec
{
    /// <summary>Takes <c>byte[]</c> as it is.</summary>
    public static IPayloadCodec Bytes { get; } = Of(static (byte[] message) => message, static payload => payload.ToArray());

    /// <summary>Takes <c>string</c>, as UTF-8.</summary>
    public static IPayloadCodec Text { get; } = Of(static (string message) => Encoding.UTF8.GetBytes(message), static payload => Encoding.UTF8.GetString(payload.Span));

    /// <summary>Takes <typeparamref name="T"/>, with the two given functions.</summary>
    public static IPayloadCodec Of<T>(Func<T, ReadOnlyMemory<byte>> encode, Func<ReadOnlyMemory<byte>, T> decode) where T : notnull
    {
        ArgumentNullException.ThrowIfNull(encode);
        ArgumentNullException.ThrowIfNull(decode);
        return new Typed<T>(encode, decode);
    }

    private sealed class Typed<T>(Func<T, ReadOnlyMemory<byte>> encode, Func<ReadOnlyMemory<byte>, T> decode) : IPayloadCodec where T : notnull
    {
        public ReadOnlyMemory<byte> Encode(object message) =>
            message is T known ? encode(known) : throw new ArgumentException($"the codec of this link takes {typeof(T).Name}, not {message.GetType().Name}");

        public object Decode(ReadOnlyMemory<byte> payload) => decode(payload);
    }
}
