using System.Runtime.Serialization;
using Actors.Transactions;
using Actors.Wire;
using Akka.Actor;
using Akka.Hosting;
using Akka.Serialization;

namespace Actors.EntityRuntime;

/// <summary>Sends an <see cref="EntityMessage"/>. Nodes with ordinary actors have it too, so that they can refuse one.</summary>
internal sealed class EntitySerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    public const int Id = 1651;

    public override int Identifier => Id;

    public static void AddTo(AkkaConfigurationBuilder akka) =>
        akka.WithCustomSerializer("actors-entities", [typeof(EntityMessage)], system => new EntitySerializer(system));

    public static string ManifestOf(EntityMessage message) => message switch
    {
        EntityRequest { Transaction: not null } => "t",      // an earlier release would store its changes at once
        EntityRequest => "r",
        TransactionSignal => "s",
        EntityAnswer => "a",
        _ => "w",
    };

    public static EntityMessage Decode(ReadOnlyMemory<byte> bytes, string manifest)
    {
        try
        {
            return manifest switch
            {
                "r" or "t" => EntityRequest.Decode(bytes),
                "s" => TransactionSignal.Decode(bytes),
                "a" => EntityAnswer.Decode(bytes),
                "w" => WakeEntity.Instance,
                _ => throw new MalformedException("its kind is unknown"),
            };
        }
        catch (MalformedException e)
        {
            throw new SerializationException($"a message of an entity cannot be read: {e.Message}");
        }
    }

    public override string Manifest(object o) => ManifestOf((EntityMessage)o);

    public override byte[] ToBinary(object obj) => ((EntityMessage)obj).Encode().ToArray();

    public override object FromBinary(byte[] bytes, string manifest) => Decode(bytes, manifest);
}
