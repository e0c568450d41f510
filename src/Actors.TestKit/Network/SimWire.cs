using Actors.Replication;

namespace Actors.TestKit;

/// <summary>The shipped codec with the default size of a frame. A real connection drops a larger message, so it fails the run.</summary>
internal static class SimWire
{
    public const int MaxFrameBytes = 128_000;

    public static ReplicationMessage Pass(ReplicationMessage message)
    {
        var bytes = ReplicationCodec.Encode(message);
        if (bytes.Length > MaxFrameBytes)
            throw new InvalidOperationException($"it has {bytes.Length} bytes, and a frame has at most {MaxFrameBytes}");
        return ReplicationCodec.Decode(ReplicationCodec.Manifest(message), bytes);
    }
}
