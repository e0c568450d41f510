using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Dispatch.SysMsg;
using Akka.Remote.Serialization;
using Akka.Serialization;
using Google.Protobuf;
using static Actors.Wire.AkkaInternals;

namespace Actors.Hosting;

/// <summary>Replaces Akka's serializer for Protobuf messages, which creates an object of any type that a message names before it checks the type.</summary>
internal sealed class CheckedProtobuf(ExtendedActorSystem system) : ProtobufSerializer(system)
{
    public override int Identifier => 2;

    /// <exception cref="SerializationException"><paramref name="type"/> is not a Protobuf message.</exception>
    public override object FromBinary(byte[] bytes, Type type)
    {
        if (!typeof(IMessage).IsAssignableFrom(type))
            throw new SerializationException($"{type} is not a Protobuf message and is not created");
        if (type.FullName == ExceptionMessages.Message)
            SentExceptions.Require(ByteString.CopyFrom(bytes));
        return base.FromBinary(bytes, type);
    }
}

/// <summary>Replaces Akka's serializer for its own small messages. One of them may contain an exception.</summary>
internal sealed class CheckedMisc(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    private readonly MiscMessageSerializer _akka = new(system);

    public override int Identifier => 16;

    public override byte[] ToBinary(object obj) => _akka.ToBinary(obj);

    public override string Manifest(object o) => _akka.Manifest(o);

    public override object FromBinary(byte[] bytes, string manifest)
    {
        if (manifest == ExceptionMessages.FailureManifest)
            SentExceptions.RequireIn(bytes, field: 1);
        return _akka.FromBinary(bytes, manifest);
    }
}

/// <summary>Replaces Akka's serializer for system messages. Some of them contain an exception.</summary>
internal sealed class CheckedSystemMessages(ExtendedActorSystem system) : Serializer(system)
{
    private readonly SystemMessageSerializer _akka = new(system);

    public override int Identifier => 22;

    public override bool IncludeManifest => true;

    public override byte[] ToBinary(object obj) => _akka.ToBinary(obj);

    public override object FromBinary(byte[] bytes, Type type)
    {
        if (type == typeof(Create) || type == typeof(Recreate) || type == typeof(Resume))
            SentExceptions.RequireIn(bytes, field: 1);
        else if (type == typeof(Failed))
            SentExceptions.RequireIn(bytes, field: 2);
        return _akka.FromBinary(bytes, type);
    }
}

/// <summary>
/// Akka sends an exception with the name of its type, and the receiver creates an object of that type, whatever type it is. This check lets only exceptions
/// pass.
/// </summary>
file static class SentExceptions
{
    private const int TypeName = 1;
    private const int Inner = 5;
    private const int MaxDepth = 100;       // the limit of Protobuf

    /// <summary>Checks the exception in a field of a message.</summary>
    public static void RequireIn(byte[] message, int field)
    {
        foreach (var cause in Fields(ByteString.CopyFrom(message)).Where(f => f.Number == field))
            Require(cause.Value);
    }

    /// <summary>Checks an exception and its inner exceptions.</summary>
    /// <exception cref="SerializationException">One of the named types is not an exception.</exception>
    public static void Require(ByteString exception, int depth = 0)
    {
        foreach (var (field, value) in Fields(exception))
        {
            if (field == Inner && depth < MaxDepth)
                Require(value, depth + 1);
            else if (field == Inner || (field == TypeName && !value.IsEmpty && !typeof(Exception).IsAssignableFrom(Type.GetType(value.ToStringUtf8()))))
                throw new SerializationException($"{value.ToStringUtf8()} is not an exception type of this process and is not created");
        }
    }

    private static IEnumerable<(int Number, ByteString Value)> Fields(ByteString message)
    {
        var input = message.CreateCodedInput();
        for (uint tag; (tag = input.ReadTag()) != 0;)
        {
            if (WireFormat.GetTagWireType(tag) is WireFormat.WireType.LengthDelimited)
                yield return (WireFormat.GetTagFieldNumber(tag), input.ReadBytes());
            else
                input.SkipLastField();
        }
    }
}
