using System.Net;
using System.Net.Sockets;
using Actors.Hosting;

namespace Actors.Testing;

/// <summary>TCP ports of 127.0.0.1 that stay free between their choice and the start of a node.</summary>
/// <remarks>
/// They are below the ports that the operating system gives out by itself. Test projects run at the same time, so each process has its own block.
/// A process claims a block by listening on its first port.
/// </remarks>
internal static class Ports
{
    private const int Lowest = 20_000;
    private const int Blocks = 12;
    private const int BlockSize = 1_000;

    private static readonly TcpListener Claim = ClaimBlock();
    private static int _given;

    /// <summary>One free port.</summary>
    public static int Free() => FreeInARow(1);

    /// <summary>Several free ports.</summary>
    public static int[] Free(int count) => [.. Enumerable.Range(FreeInARow(count), count)];

    /// <summary>The first of <paramref name="count"/> free ports in a row.</summary>
    /// <remarks>Each call continues after the last one, so that a test does not get the ports of a node that another test has just killed.</remarks>
    public static int FreeInARow(int count)
    {
        var block = ((IPEndPoint)Claim.LocalEndpoint).Port;
        for (var attempt = 0; attempt < BlockSize; attempt++)
        {
            var offset = (Interlocked.Add(ref _given, count) - count) % BlockSize;
            if (offset + count <= BlockSize && Enumerable.Range(block + offset, count).All(port => new NodeAddress("127.0.0.1", port).CanListen(out _)))
                return block + offset;
        }

        throw new InvalidOperationException($"no {count} free ports in a row between {block} and {block + BlockSize}");
    }

    private static TcpListener ClaimBlock()
    {
        for (var block = 0; ; block++)
        {
            var listener = new TcpListener(IPAddress.Loopback, Lowest + (block * BlockSize));
            try
            {
                listener.Start();
                return listener;
            }
            catch (SocketException) when (block < Blocks - 1)
            {
                listener.Dispose();
            }
        }
    }
}
