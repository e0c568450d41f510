using System.Buffers.Binary;

namespace Actors.Hosting.Connections;

/// <summary>The first bytes of a direct connection.</summary>
/// <param name="Process">The process that the connection is for. Another process may have taken its port.</param>
/// <param name="Route">The route whose messages follow.</param>
/// <param name="Path">The number of this path of the route.</param>
internal readonly record struct Greeting(UInt128 Process, UInt128 Route, long Path)
{
    private const int Bytes = 16 + 16 + 16 + 8;

    /// <summary>Names the protocol and its version.</summary>
    private static ReadOnlySpan<byte> Title => "actors direct 1\n"u8;

    public byte[] ToBytes()
    {
        var bytes = new byte[Bytes];
        Title.CopyTo(bytes);
        BinaryPrimitives.WriteUInt128LittleEndian(bytes.AsSpan(16), Process);
        BinaryPrimitives.WriteUInt128LittleEndian(bytes.AsSpan(32), Route);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(48), Path);
        return bytes;
    }

    /// <summary>Reads a greeting. Null when the other side speaks another protocol.</summary>
    /// <exception cref="IOException">The connection ended too early.</exception>
    public static async Task<Greeting?> ReadAsync(Stream stream, CancellationToken cancellation)
    {
        var bytes = new byte[Bytes];
        await stream.ReadExactlyAsync(bytes.AsMemory(0, Title.Length), cancellation).ConfigureAwait(false);
        if (!bytes.AsSpan().StartsWith(Title))
            return null;
        await stream.ReadExactlyAsync(bytes.AsMemory(Title.Length), cancellation).ConfigureAwait(false);
        return new Greeting(
            BinaryPrimitives.ReadUInt128LittleEndian(bytes.AsSpan(16)),
            BinaryPrimitives.ReadUInt128LittleEndian(bytes.AsSpan(32)),
            BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(48)));
    }
}
