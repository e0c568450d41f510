using Actors.Hosting.Monitoring;
using Actors.Membership;
using Akka.Actor;

namespace Actors.Hosting.Http.Recording;

/// <summary>Gets the recordings of other nodes by Akka.Remote. Over HTTP, a node would need their URLs and a login.</summary>
/// <remarks>A request is a second since 1970, and an answer is compressed JSON. Nothing is asked while no page is open.</remarks>
internal sealed class RecordingExchange(ActorSystem system, Lazy<HostedDiskNode> host, RecordingEndpoint own, Recorder recorder)
{
    private const string ActorName = "replication-recording";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    /// <summary>Begins to answer other nodes. Of several servers in one actor system, the first one does.</summary>
    public void Start()
    {
        try
        {
            system.ActorOf(LocalProps.Create(() => new Answerer(own)), ActorName);
            system.ActorOf(LocalProps.Create(() => new HistoryExchange(host, recorder)), HistoryExchange.Name);
        }
        catch (InvalidActorNameException)
        {
            // The other server has the same recording.
        }
    }

    /// <summary>What a node has recorded after a second. Null when it does not answer.</summary>
    public async Task<NodeRecording?> AskAsync(NodeId node, long after)
    {
        var path = host.Value.Peers.Replica(node, default).Path.Root / "user" / ActorName;
        if (!path.Address.HasGlobalScope)
            return null;        // the address of the node is not known yet
        try
        {
            return Unpack(await ((ExtendedActorSystem)system).Provider.ResolveActorRef(path).Ask<byte[]>(after, Patience));
        }
        catch (Exception e) when (e is AskTimeoutException or ArgumentException)
        {
            return null;
        }
    }

    /// <summary>Leaves out the older half until the rest fits into a frame.</summary>
    internal static byte[] Pack(NodeRecording recording)
    {
        return PackedJson.Pack(recording)
            ?? Pack(recording with { Samples = Newer(recording.Samples), Events = Newer(recording.Events), Checks = null });

        static T[] Newer<T>(IReadOnlyList<T> all) => [.. all.TakeLast(all.Count / 2)];
    }

    /// <summary>Null for bytes that are no recording.</summary>
    internal static NodeRecording? Unpack(byte[] packed)
    {
        var recording = PackedJson.Unpack<NodeRecording>(packed);
        return recording?.Samples.All(sample => sample?.Latencies.Count == LatencyCounts.Steps) == true ? recording : null;
    }

    private sealed class Answerer(RecordingEndpoint own) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message is long after and >= 0 and < long.MaxValue / 1000)
                Task.Run(() => Pack(own.After(after))).PipeTo(Sender, failure: _ => Array.Empty<byte>());     // it reads a file
            else
                Unhandled(message);
        }
    }
}
