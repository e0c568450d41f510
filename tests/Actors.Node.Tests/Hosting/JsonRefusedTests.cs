using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Event;

namespace Actors.Tests.HostingTests;

public class JsonRefusedTests : RealTimeTest
{
    // The message that an attacker's Akka would send for any type.
    private const string Payload = """{"$type":"System.IO.FileInfo, System.Private.CoreLib","fileName":"/tmp/x"}""";

    public JsonRefusedTests() : base(Loopback.Node)
    {
    }

    [Fact]
    public void A_crafted_payload_under_the_id_of_JSON_is_refused()
    {
        var e = Assert.Throws<SerializationException>(() => Sys.Serialization.Deserialize(System.Text.Encoding.UTF8.GetBytes(Payload), 1, ""));

        Assert.Equal($"a message of {Payload.Length} bytes in JSON with type names (serializer 1) is refused", e.Message);
    }

    [Fact]
    public void The_same_payload_creates_an_object_where_JSON_is_not_refused()
    {
        using var careless = ActorSystem.Create("careless");

        Assert.IsType<FileInfo>(careless.Serialization.Deserialize(System.Text.Encoding.UTF8.GetBytes(Payload), 1, ""));
    }

    [Fact]
    public void A_type_without_codec_is_not_sent() =>
        Assert.ThrowsAny<SerializationException>(() => Sys.Serialization.FindSerializerFor(new NoCodec("x")).ToBinary(new NoCodec("x")));

    [Fact, Gate]
    public async Task A_message_in_JSON_from_another_system_reaches_no_actor()
    {
        using var sender = ActorSystem.Create("sender", Loopback.Remoting(logLevel: "OFF"));
        var address = Loopback.AddressOf(Sys);
        var here = ((ExtendedActorSystem)sender).Provider.ResolveActorRef(TestActor.Path.ToStringWithAddress(address));
        var log = CreateTestProbe();
        Sys.EventStream.Subscribe(log, typeof(LogEvent));

        here.Tell(new NoCodec("in JSON"));
        here.Tell("a text, which has a codec");

        await log.FishForMessageAsync(e => $"{e}".Contains("with type names (serializer 1) is refused", StringComparison.Ordinal));
        await ExpectMsgAsync("a text, which has a codec");
    }

    private sealed record NoCodec(string Text);
}
