using System.Diagnostics;
using Actors.Clustering;
using Actors.Hosting.Clients;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Typed;
using Akka.Actor;
using Akka.Configuration;

namespace Actors.Hosting;

/// <summary>A client node with a private actor system, from <see cref="ReplicationClient"/>. Any thread may use it.</summary>
public sealed class ReplicationConnection : IAsyncDisposable, IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);

    // The console belongs to the caller, and each failed request has its reason.
    private static readonly Config Settings =
        ConfigurationFactory.ParseString("akka { loglevel = OFF, stdout-loglevel = OFF }").WithFallback(ActorsConfig.Default);

    private readonly ActorSystem _system;
    private readonly ClientNode _client;

    private ReplicationConnection(ActorSystem system, ClientNode client)
    {
        _system = system;
        _client = client;
    }

    /// <summary>The groups and keyspaces, with commands as bytes.</summary>
    public IReplication Replication => _client.Node.Replication;

    /// <inheritdoc cref="IReplication.KeyValue"/>
    public KeyValueClient KeyValue(string name) => Replication.KeyValue(name);

    /// <summary>A group with a typed state machine.</summary>
    /// <param name="codec">The codec of the state machine; null for <see cref="JsonCodec.Default"/>.</param>
    public TypedGroup<TCommand, TReply> Group<TCommand, TReply>(string name, IValueCodec? codec = null) =>
        new(Replication.Group(name), codec);

    /// <summary>A keyspace with a typed state machine.</summary>
    /// <inheritdoc cref="Group" path="/param"/>
    public TypedKeyspace<TCommand, TReply> Keyspace<TCommand, TReply>(string name, IValueCodec? codec = null) =>
        new(Replication.Keyspace(name), codec);

    /// <summary>Ends the sessions, and closes the connections to the nodes. Later requests throw.</summary>
    public ValueTask DisposeAsync() => new(CloseAsync());

    /// <inheritdoc cref="DisposeAsync"/>
    public void Dispose() => Task.Run(CloseAsync).Wait();

    internal static async Task<ReplicationConnection> OpenAsync(ClientNodeSettings client, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var setup = BootstrapSetup.Create().WithConfig(Settings).And(NodePlan.Empty.With(new ClientFeature(client)));
        var system = ActorSystem.Create("client", client.Tls is { } tls ? setup.And(tls.ToSetup()) : setup);
        try
        {
            var node = HostParts.Of(system).Client.Client;
            for (var time = Stopwatch.StartNew(); node.View is { Up: [] } view; await Task.Delay(Pause, cancellation).ConfigureAwait(false))
            {
                if (time.Elapsed > client.Client.RequestTimeout)
                    throw new OperationFailedException(Outcome.Unavailable, view.Trouble);
            }

            return new ReplicationConnection(system, node);
        }
        catch
        {
            await system.Terminate().ConfigureAwait(false);
            throw;
        }
    }

    private Task CloseAsync()
    {
        _client.Node.Clients.Close();
        return _system.Terminate();
    }
}
