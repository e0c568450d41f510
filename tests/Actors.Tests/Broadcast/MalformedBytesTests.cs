using Actors.Broadcast;
using Actors.Delivery;
using Actors.Membership;
using Actors.Wire;
using Akka.Actor;
using Akka.Serialization;

namespace Actors.Tests.BroadcastTests;

public sealed class MalformedBytesTests
{
    [Theory]
    [InlineData(Refusals.OfBroadcast)]
    [InlineData(Refusals.OfDelivery)]
    public void Malformed_bytes_are_refused_and_counted(string instrument)
    {
        using var system = ActorSystem.Create("malformed", ActorsConfig.Default);
        var life = new ParticipantId(new NodeId("n1"), 1);
        object message = instrument is Refusals.OfBroadcast ? new Received(new GroupId("g"), life, []) : new Close(life.Node, new Incarnation(1), 1);
        var serializer = (SerializerWithStringManifest)system.Serialization.FindSerializerFor(message);
        var bytes = serializer.ToBinary(message);
        using var refused = new Refusals(instrument);

        Assert.Throws<MalformedException>(() => serializer.FromBinary(bytes[..^1], serializer.Manifest(message)));

        Assert.Equal(1, refused["malformed"]);
    }
}
