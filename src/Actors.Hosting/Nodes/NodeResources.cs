using Actors.Hosting.Platform;
using Actors.Membership;
using Actors.Storage;
using Akka.Actor;
using Akka.Actor.Setup;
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

/// <summary>The settings, port and store that <c>WithReplication</c> passes to the actor system that is about to start.</summary>
/// <param name="storeFor">Gives the store to the system that has started.</param>
internal sealed class ReplicationSetup(NodeSettings settings, Func<ActorSystem, NodeStore> storeFor) : Setup
{
    private IStore? _unclaimed;

    public NodeSettings Settings => settings;

    /// <summary>Released when Akka.Remote listens on the port. Null when Akka.Remote listens on another address than the settings name.</summary>
    public HeldPort? Port { get; private init; }

    /// <summary>True for a development node. Its store is chosen only after the system has started.</summary>
    public bool IsAlone { get; private init; } = true;

    /// <summary>Takes the port and then the data folder. The port comes first, so that a second process of this node does not touch the data folder.</summary>
    /// <exception cref="ConfigurationException">The port is in use.</exception>
    /// <exception cref="DataFolderException">The data folder is in use, or is another node's.</exception>
    /// <exception cref="StoreFailedException">The data folder is damaged.</exception>
    public static ReplicationSetup Take(NodeSettings settings, Config config)
    {
        var port = Listening.BindsOwnAddress(settings, config) ? Listening.Hold(settings) : null;
        try
        {
            var opened = NodeStore.Open(settings);
            return new ReplicationSetup(settings, _ => opened) { Port = port, IsAlone = false, _unclaimed = opened.Store };
        }
        catch
        {
            port?.Dispose();
            throw;
        }
    }

    /// <summary>Hands the port and the store to <paramref name="system"/>, which closes them at its end.</summary>
    public NodeStore Claim(ExtendedActorSystem system)
    {
        Port?.Dispose();
        var claimed = storeFor(system);
        StoreCloser.Start(system, claimed.Store);
        _unclaimed = null;
        return claimed;
    }

    /// <summary>Releases the port and the data folder, unless a system has claimed them.</summary>
    public void Release()
    {
        Port?.Dispose();
        Interlocked.Exchange(ref _unclaimed, null)?.Dispose();
    }
}
