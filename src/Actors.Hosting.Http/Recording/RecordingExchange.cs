using System.IO.Compression;
using System.Text.Json;
using Actors.Membership;
using Akka.Actor;

namespace Actors.Hosting.Http.Recording;

/// <summary>Gets the recordings of other nodes by Akka.Remote. Over HTTP, a node would need their URLs and a login.</summary>
/// <remarks>A request is a second since 1970, and an answer is compressed JSON. Nothing is asked while no page is open.</remarks>
internal sealed class RecordingExchange(ActorSystem system, RecordingEndpoint own)
{
    private const string ActorName = "replication-recording";

    /// <summary>Below the 128,000 bytes that a frame of Akka.Remote has by default.</summary>
    private const int MaxAnswerBytes = 100_000;

    private const int MaxJsonBytes = 8 << 20;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private static readonly JsonSerializerOptions Strict =
        new(JsonAnswer.Options) { RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true };

    /// <summary>Begins to answer other nodes. Of several servers in one actor system, the first one does.</summary>
    public void Start()
    {
        try
        {
            system.ActorOf(Props.Create(() => new Answerer(own)), ActorName);
        }
        catch (InvalidActorNameException)
        {
            // The other server has the same recording.
        }
    }

    /// <summary>What a node has recorded after a second. Null when it does not answer.</summary>
    public async Task<NodeRecording?> AskAsync(NodeId node, long after)
    {
        var path = ReplicationExtension.Of(system).Peers.Replica(node, default).Path.Root / "user" / ActorName;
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
        var json = JsonSerializer.SerializeToUtf8Bytes(recording, Strict);
        var packed = new byte[Math.Min(MaxAnswerBytes, BrotliEncoder.GetMaxCompressedLength(json.Length))];
        return BrotliEncoder.TryCompress(json, packed, out var length, quality: 4, window: 18)
            ? packed[..length]
            : Pack(recording with { Samples = Newer(recording.Samples), Moments = Newer(recording.Moments) });

        static T[] Newer<T>(IReadOnlyList<T> all) => [.. all.TakeLast(all.Count / 2)];
    }

    /// <summary>Null for bytes that are no recording.</summary>
    internal static NodeRecording? Unpack(byte[] packed)
    {
        try
        {
            using var source = new BrotliStream(new MemoryStream(packed), CompressionMode.Decompress);
            using var json = new MemoryStream();
            var part = new byte[4096];
            while (json.Length < MaxJsonBytes && source.Read(part) is > 0 and var count)
                json.Write(part, 0, count);
            var recording = JsonSerializer.Deserialize<NodeRecording>(json.ToArray(), Strict);
            return recording?.Samples.All(sample => sample?.Latencies.Count == LatencyCounts.Steps) == true ? recording : null;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or InvalidDataException)
        {
            return null;
        }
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
