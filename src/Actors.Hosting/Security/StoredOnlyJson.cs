using System.Runtime.Serialization;
using Actors.Typed;
using Akka.Actor;
using Akka.Actor.Internal;
using Akka.Configuration;
using Akka.Serialization;
using static Actors.Wire.AkkaInternals;

namespace Actors.Hosting;

/// <summary>Akka's JSON serializer for stored data. It refuses to write or read a message between processes.</summary>
/// <remarks>
/// A serializer does not learn where its bytes come from. But Akka converts all messages in the actors of Akka.Remote, and those that
/// travel in chunks in the actors of Akka.Delivery. The plugins of Akka.Persistence may read on any thread.
/// </remarks>
internal sealed class StoredOnlyJson(ExtendedActorSystem system, Config settings) : NewtonSoftJsonSerializer(system, settings)
{
    [ThreadStatic]
    private static bool IsTrial;

    public override int Identifier => 1;

    /// <summary>True while this thread converts a message between processes, and no stored value.</summary>
    public static bool IsMessage =>
        IsTrial || InternalCurrentActorCellKeeper.Current?.Props.Type.Namespace is Converters.OfMessages or Converters.OfChunks;

    /// <summary>The reason why a type without a serializer of its own is not sent.</summary>
    public static string Unnamed(Type type) => UnionType.Is(type)
        ? $"{type} is a union, and its readers here would get only its case: pass its Value, and handle each case"
        : $"{type} has no declared name: give it [Name(\"a-name\")], or put it into a record with one";

    /// <summary>Runs a conversion under the rules of a message between processes.</summary>
    public static T AsMessage<T>(Func<T> convert) => AsMessage(convert, static run => run());

    /// <inheritdoc cref="AsMessage{T}(Func{T})"/>
    public static T AsMessage<TState, T>(TState state, Func<TState, T> convert)
    {
        var wasTrial = IsTrial;
        IsTrial = true;
        try
        {
            return convert(state);
        }
        finally
        {
            IsTrial = wasTrial;
        }
    }

    public override byte[] ToBinary(object obj) =>
        IsMessage ? throw new SerializationException(Unnamed(obj.GetType())) : base.ToBinary(obj);

    public override object FromBinary(byte[] bytes, Type type) => IsMessage
        ? throw new SerializationException(
            $"a message of {bytes.Length} bytes in JSON with type names is refused: its type needs a [Name], and its sender AddReplication")
        : base.FromBinary(bytes, type);
}
