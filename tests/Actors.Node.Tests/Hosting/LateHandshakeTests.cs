using System.Buffers.Binary;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;
using Akka.Remote;
using Google.Protobuf;

namespace Actors.Tests.HostingTests;

/// <summary>A busy node gives up a handshake, but the other node still answers it a moment later.</summary>
public class LateHandshakeTests : RealTimeTest
{
    private readonly ActorSystem _other;

    public LateHandshakeTests() : base(Remoting, "link") => _other = ActorSystem.Create("link", Remoting);

    private static Config Remoting => Loopback.Remoting(logLevel: "OFF").WithFallback(ActorsConfig.Default);

    // Without this project's settings, the other system answers on the connection that carried the question. But this system has stopped reading from it,
    // because a second connection has come. Such a link stays open and gets heartbeats, but never delivers a message. This happened between nodes that started
    // on a busy machine.
    [Fact]
    public async Task Links_work_again_after_a_connection_broke_off_after_its_handshake()
    {
        var here = ((ExtendedActorSystem)_other).Provider.ResolveActorRef(TestActor.Path.ToStringWithAddress(Loopback.AddressOf(Sys)));
        var echo = _other.ActorOf(Props.Create(() => new Forwarding(here)), "echo");
        var there = ((ExtendedActorSystem)Sys).Provider.ResolveActorRef(echo.Path.ToStringWithAddress(Loopback.AddressOf(_other)));
        there.Tell("before");
        await ExpectMsgAsync("before");

        await BreakOffAfterHandshakeAsync(Loopback.AddressOf(_other), AddressUidExtension.Uid(_other), Loopback.AddressOf(Sys));

        await AwaitAssertAsync(async () =>
        {
            there.Tell("after");
            await ExpectMsgAsync("after", TimeSpan.FromMilliseconds(200));
        });
    }

    protected override void AfterAll()
    {
        Shutdown(_other);
        base.AfterAll();
    }

    /// <summary>Connects to <paramref name="to"/>, sends the handshake of the system at <paramref name="from"/>, and closes the connection after the answer.</summary>
    private static async Task BreakOffAfterHandshakeAsync(Address from, int uid, Address to)
    {
        var origin = Message(w => Text(w, 1, from.System), w => Text(w, 2, from.Host), w => Number(w, 3, from.Port!.Value), w => Text(w, 4, "tcp"));
        var handshake = Message(w => Bytes(w, 1, origin), w =>
        {
            w.WriteTag(2, WireFormat.WireType.Fixed64);
            w.WriteFixed64((ulong)uid);
        });
        var associate = Message(w => Number(w, 1, 1), w => Bytes(w, 2, handshake));
        var packet = Message(w => Bytes(w, 2, associate));
        var frame = new byte[sizeof(int) + packet.Length];
        BinaryPrimitives.WriteInt32LittleEndian(frame, packet.Length);
        packet.CopyTo(frame, sizeof(int));

        using var client = new TcpClient();
        await client.ConnectAsync(to.Host, to.Port!.Value);
        await client.GetStream().WriteAsync(frame);
        Assert.True(await client.GetStream().ReadAsync(new byte[1024]) > 0, "the handshake is not answered");
    }

    private static byte[] Message(params ReadOnlySpan<Action<CodedOutputStream>> fields)
    {
        using var bytes = new MemoryStream();
        using var writer = new CodedOutputStream(bytes);
        foreach (var field in fields)
            field(writer);
        writer.Flush();
        return bytes.ToArray();
    }

    private static void Text(CodedOutputStream writer, int field, string text)
    {
        writer.WriteTag(field, WireFormat.WireType.LengthDelimited);
        writer.WriteString(text);
    }

    private static void Bytes(CodedOutputStream writer, int field, byte[] bytes)
    {
        writer.WriteTag(field, WireFormat.WireType.LengthDelimited);
        writer.WriteBytes(ByteString.CopyFrom(bytes));
    }

    private static void Number(CodedOutputStream writer, int field, int number)
    {
        writer.WriteTag(field, WireFormat.WireType.Varint);
        writer.WriteInt32(number);
    }
}
