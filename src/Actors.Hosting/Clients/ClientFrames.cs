using System.Text;
using Actors.Hosting.Connections;
using Actors.Wire;
using Akka.Actor;
using Google.Protobuf;

namespace Actors.Hosting.Clients;

/// <summary>The frames between a client node and a node. The first names the client node. Each further one is a message.</summary>
internal static class ClientFrames
{
    /// <summary>The length of the random id by which the nodes know a client node.</summary>
    public const int IdLength = 32;

    /// <summary>A return address is this, the id, and the path of an actor.</summary>
    public const string Scheme = "client:";

    /// <summary>Begins the id of each client node. A node of the last release sends large answers in parts only to such an id.</summary>
    public const string FetchesParts = "p";

    /// <summary>No frame of Akka.Remote begins like this.</summary>
    private static ReadOnlySpan<byte> Title => "actors client 1\n"u8;

    public static ByteString First(string id) => ByteString.CopyFrom([.. Title, .. Encoding.ASCII.GetBytes(id)]);

    /// <summary>The id in a first frame; null for any other frame.</summary>
    public static string? IdIn(ByteString frame) =>
        frame.Length == Title.Length + IdLength && frame.Span.StartsWith(Title) ? Encoding.ASCII.GetString(frame.Span[^IdLength..]) : null;

    /// <summary>Gives the message in a frame to its actor.</summary>
    /// <exception cref="MalformedException">The frame is not a message.</exception>
    public static void Deliver(ByteString frame, Senders receivers)
    {
        var message = PeerMessage.Read(frame.Memory, out var actor);
        using (Cork.Begin())
            receivers.Actor(actor).Tell(message, ActorRefs.NoSender);
    }

    /// <summary>A ref that turns each message into a frame for the actor with this path on the other side.</summary>
    /// <param name="change">Changes each message first.</param>
    public static IActorRef RefTo(string actor, Action<ByteString> send, IActorRefProvider provider, Func<object, object>? change = null) =>
        new FrameRef(actor, send, provider, change);

    private sealed class FrameRef(string actor, Action<ByteString> send, IActorRefProvider provider, Func<object, object>? change)
        : MinimalActorRef
    {
        public override ActorPath Path => field ??= provider.TempPath();

        public override IActorRefProvider Provider => provider;

        protected override void TellInternal(object message, IActorRef sender)
        {
            var w = new ByteWriter();
            PeerMessage.Write(w, actor, change?.Invoke(message) ?? message);
            send(UnsafeByteOperations.UnsafeWrap(w.Memory));
        }
    }
}
