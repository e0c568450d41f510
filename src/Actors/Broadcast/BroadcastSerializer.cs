using Actors.Wire;
using Akka.Actor;
using Akka.Serialization;

namespace Actors.Broadcast;

/// <summary>Connects <see cref="BroadcastCodec"/> to Akka. The manifest is the letter of the message.</summary>
internal sealed class BroadcastSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    /// <summary>Akka 1.6 uses the ids up to 80. Ids from 1000 on are free for libraries.</summary>
    public override int Identifier => 1642;

    public override string Manifest(object o) => BroadcastCodec.Manifest((BroadcastMessage)o);

    public override byte[] ToBinary(object obj) => BroadcastCodec.Encode((BroadcastMessage)obj);

    public override object FromBinary(byte[] bytes, string manifest)
    {
        try
        {
            return BroadcastCodec.Decode(manifest, bytes);
        }
        catch (MalformedException)
        {
            BroadcastMetrics.Refused(default, "malformed");     // the remote transport logs the exception
            throw;
        }
    }
}
