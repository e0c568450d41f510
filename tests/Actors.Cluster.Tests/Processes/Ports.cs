using Actors.Hosting;

namespace Actors.Cluster.Tests;

/// <summary>TCP ports of 127.0.0.1.</summary>
internal static class Ports
{
    // The ports are below those that the system uses for outgoing connections, which could take one between the choice and the start of a node.
    private const int First = 20_000;
    private const int Last = 32_000;

    private static int _given = Random.Shared.Next(Last - First);

    /// <summary>The first of <paramref name="count"/> ports in a row that nobody listens on.</summary>
    /// <remarks>Each call continues after the last one, so that a test does not get the ports of a node that another test has just killed.</remarks>
    public static int FreeInARow(int count)
    {
        for (var attempt = 0; attempt < 100; attempt++)
        {
            var first = First + ((Interlocked.Add(ref _given, count) - count) % (Last - First));
            if (Enumerable.Range(first, count).All(port => new NodeAddress("127.0.0.1", port).CanListen(out _)))
                return first;
        }

        throw new InvalidOperationException($"no {count} free ports in a row between {First} and {Last}");
    }
}
