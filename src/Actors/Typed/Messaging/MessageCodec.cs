using System.Text.Json.Serialization;

namespace Actors.Typed.Messaging;

/// <summary>Writes a message as the base type that lists it. Otherwise JSON would leave out the name of its type.</summary>
internal abstract class MessageCodec<TMessage>
{
    public static MessageCodec<TMessage> Instance { get; } =
        (MessageCodec<TMessage>)Activator.CreateInstance(typeof(As<>).MakeGenericType(typeof(TMessage), BaseType()))!;

    public abstract byte[] Encode(TMessage message, IValueCodec codec);

    /// <summary>Null for a message of an unrelated type.</summary>
    public abstract object? Decode(ReadOnlySpan<byte> bytes, IValueCodec codec);

    // The order of interfaces differs between runs, and all replicas must choose the same type.
    private static Type BaseType()
    {
        for (var type = typeof(TMessage); type is not null; type = type.BaseType)
        {
            if (ListsTypes(type))
                return type;
        }

        return typeof(TMessage).GetInterfaces().Where(ListsTypes).MinBy(type => type.Name, StringComparer.Ordinal) ?? typeof(TMessage);

        static bool ListsTypes(Type type) => type.IsDefined(typeof(JsonDerivedTypeAttribute), inherit: false);
    }

    private sealed class As<TBase> : MessageCodec<TMessage>
    {
        public override byte[] Encode(TMessage message, IValueCodec codec) => codec.Encode((TBase)(object)message!);

        public override object? Decode(ReadOnlySpan<byte> bytes, IValueCodec codec)
        {
            var message = codec.Decode<TBase>(bytes);
            return codec is LosslessJson json && json.IsUnrelated(bytes, message) ? null : message;
        }
    }
}
