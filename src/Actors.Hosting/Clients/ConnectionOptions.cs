using Actors.Hosting.Clients;
using Actors.Replication;
using Akka.Configuration;

namespace Actors.Hosting;

/// <summary>The options of a <see cref="ReplicationConnection"/>.</summary>
public sealed record ConnectionOptions
{
    /// <summary>The name that the cluster must have. Empty, the default, takes the cluster that answers first.</summary>
    public string Cluster { get; init; } = "";

    /// <summary>For a cluster with TLS: the folder with the client's certificate, as for a client node.</summary>
    public string TlsFolder { get; init; } = "";

    /// <summary>Allows seeds beyond loopback without TLS, for a cluster with <c>insecure = on</c>.</summary>
    public bool Insecure { get; init; }

    /// <summary>The time-outs and the window of requests.</summary>
    public ClientSettings Client { get; init; } = new();

    internal ClientNodeSettings SetupFor(string seeds)
    {
        var addresses = seeds.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (addresses is [])
            throw new ArgumentException("a connection needs the address of a node, such as \"n1:4051,n2:4051\"", nameof(seeds));
        if (!Insecure && TlsFolder.Length == 0 && Array.Find(addresses, IsBeyondLoopback) is { } far)
        {
            throw new ArgumentException($"{far} is beyond loopback: set ConnectionOptions.TlsFolder, "
                + "or ConnectionOptions.Insecure in a network that nobody else can reach");
        }

        try
        {
            var options = new ReplicationOptions
            {
                Cluster = Cluster,
                Seeds = addresses,
                TlsFolder = TlsFolder,
                Insecure = Insecure,
                Client = Client,
            };
            return options.ValidatedClient(takesAnyCluster: Cluster.Length == 0);
        }
        catch (ConfigurationException e)
        {
            throw new ArgumentException(e.Message, e);
        }
    }

    private static bool IsBeyondLoopback(string seed) => NodeAddress.TryParse(seed, out var address) && !address.IsLoopback;
}
