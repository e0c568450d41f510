using Actors.Hosting.Platform;
using Actors.Membership;
using Actors.Storage;
using Akka.Actor;
using Akka.Configuration;

namespace Actors.Hosting;

/// <summary>A node's store, and the id of its data.</summary>
internal sealed record NodeStore(IStore Store, Incarnation Incarnation)
{
    /// <exception cref="DataFolderException">The data folder is in use, or is another node's.</exception>
    /// <exception cref="StoreFailedException">The data folder is damaged.</exception>
    public static NodeStore Open(NodeSettings settings)
    {
        var identity = new StoreIdentity(settings.Cluster, settings.Node);
        var store = RocksDbStore.Open(settings.DataDirectory, identity, Random.Shared, settings.Memory, settings.DiskReserve);
        return new NodeStore(store, store.Incarnation);
    }
}

/// <summary>Keeps a node's port and store until its actor system has started.</summary>
internal sealed class NodeResources(NodeSettings settings)
{
    private HeldPort? _port;
    private NodeStore? _unclaimed;

    public NodeStore Claimed { get => field ?? throw new InvalidOperationException("the stage Store has not run"); private set; }

    /// <summary>Takes the port and then the data folder, so that a second process of this node does not touch that folder.</summary>
    /// <exception cref="ConfigurationException">The port is in use.</exception>
    /// <inheritdoc cref="NodeStore.Open" path="/exception"/>
    public void Take(NodePlatform platform, bool holdsPort)
    {
        _port = holdsPort ? Listening.Hold(settings) : null;
        try
        {
            _unclaimed = platform.OpenStore(settings);
        }
        catch
        {
            Release();
            throw;
        }
    }

    /// <summary>Hands the port and the store to <paramref name="system"/>, which closes them at its end.</summary>
    public void Claim(ExtendedActorSystem system, NodePlatform platform)
    {
        _port?.Dispose();
        Claimed = _unclaimed ?? platform.OpenStore(settings);
        StoreCloser.Start(system, Claimed.Store);
        _unclaimed = null;
    }

    /// <summary>Releases the port and the data folder, unless a system has claimed them.</summary>
    public void Release()
    {
        _port?.Dispose();
        Interlocked.Exchange(ref _unclaimed, null)?.Store.Dispose();
    }
}
