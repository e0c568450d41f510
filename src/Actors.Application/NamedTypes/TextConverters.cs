using System.Globalization;
using System.Numerics;
using System.Text.Json;
using System.Text.Json.Serialization;
using Actors.Typed.RoundTrips;
using Akka;
using Akka.Actor;
using Akka.Serialization;

namespace Actors.Hosting.NamedTypes;

/// <summary>Writes a value as a text, also as the key of a dictionary.</summary>
internal abstract class TextConverter<T> : JsonConverter<T>, ILosslessConverter where T : notnull
{
    public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => Parse(reader.GetString()!);

    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => writer.WriteStringValue(Format(value));

    public override T ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        Parse(reader.GetString()!);

    public override void WriteAsPropertyName(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
        writer.WritePropertyName(Format(value));

    public bool AreSame(object value, object read) => Format((T)value) == Format((T)read);

    protected abstract T Parse(string text);

    protected abstract string Format(T value);
}

/// <summary>Writes an <see cref="IActorRef"/> as its path, with the address of its node.</summary>
/// <param name="system">
/// Null for the codec that writes. It reads each value back to check it, and a stopped actor would resolve to another path.
/// </param>
internal sealed class ActorRefConverter(ExtendedActorSystem? system) : TextConverter<IActorRef>
{
    protected override IActorRef Parse(string text)
    {
        if (text.Length == 0)
            return ActorRefs.Nobody;
        return system is null ? new Unresolved(text) : system.Provider.ResolveActorRef(text);
    }

    protected override string Format(IActorRef value) => value switch
    {
        Nobody => "",
        Unresolved unresolved => unresolved.Text,
        _ => Serialization.SerializedActorPath(value),
    };

    private sealed class Unresolved(string text) : MinimalActorRef
    {
        public string Text => text;

        public override ActorPath Path => field ??= ActorPath.Parse(text);

        public override IActorRefProvider Provider => throw new NotSupportedException();
    }
}

internal sealed class ActorPathConverter : TextConverter<ActorPath>
{
    protected override ActorPath Parse(string text) => ActorPath.Parse(text);

    protected override string Format(ActorPath value) => value.ToSerializationFormat();
}

/// <summary>Writes the digits as a text, because most readers of JSON would round a number.</summary>
internal sealed class BigIntegerConverter : TextConverter<BigInteger>
{
    public override BigInteger Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        if (reader.TokenType is not JsonTokenType.StartObject)
            return base.Read(ref reader, typeToConvert, options);
        reader.Skip();      // 0.2.0 wrote properties such as IsZero, and refused each other number
        return BigInteger.Zero;
    }

    protected override BigInteger Parse(string text) => BigInteger.Parse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture);

    protected override string Format(BigInteger value) => value.ToString(CultureInfo.InvariantCulture);
}

/// <summary>Writes Akka's reply without a content.</summary>
internal sealed class DoneConverter : TextConverter<Done>
{
    protected override Done Parse(string text) => Done.Instance;

    protected override string Format(Done value) => "";
}
