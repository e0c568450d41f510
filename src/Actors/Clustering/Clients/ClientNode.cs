using System.Collections.Concurrent;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Sharding;
using Akka.Actor;
using Akka.Event;

namespace Actors.Clustering;

/// <summary>How a client node finds its cluster.</summary>
/// <param name="Cluster">The cluster's name; empty for the cluster that answers first.</param>
/// <param name="Seeds">Looks up the addresses of the seeds.</param>
internal sealed record ClientJoining(string Cluster, INodeNetwork Network, Func<CancellationToken, Task<IReadOnlyList<string>>> Seeds)
{
    /// <summary>See <see cref="ClusterSettings.Id"/>.</summary>
    public UInt128? Id { get; init; }

    /// <summary>What the network knows about a silence of all nodes.</summary>
    public Func<string> WhySilent { get; init; } = () => "check actors.seeds";

    /// <inheritdoc cref="ClientView.WhyNoGroups"/>
    public string WhyNoGroups { get; init; } = "";

    /// <param name="why">What a node has said; empty when none has answered.</param>
    public string Unreachable(string why) =>
        $"no node{(Cluster.Length > 0 ? $" of cluster '{Cluster}'" : "")} serves: {(why.Length > 0 ? why : WhySilent())}";
}

/// <summary>A node without a name, disk or vote. It uses the groups of a cluster, which keeps no record of it.</summary>
internal sealed class ClientNode
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, LateKeyspace> _undecided = [];      // each of these maps may turn out to be a group
    private readonly NodeParts _parts;
    private readonly IActorRef _visitor;
    private volatile ClientView _view;
    private (string Seen, string Logged) _trouble = ("", "");

    /// <summary>Starts the node. Requests wait until it has found the cluster.</summary>
    public ClientNode(NodeParts parts, ClientJoining settings)
    {
        (_parts, ClusterId) = (parts, settings.Id ?? 0);
        Node = new DisklessNode(parts);
        Node.Replication.OpenGroup = Node.ClientOf;
        Node.Replication.OpenKeyspace = name => new LateKeyspace(name, this, parts.Client.RequestTimeout);
        Node.Replication.FindKeys = name => FindGroup(name) ?? Node.Replication.FindKeyspace(name)?.Keys
            ?? _undecided.GetOrAdd(name, _ => new LateKeyspace(name, this, parts.Client.RequestTimeout)).KeysOrGroup;
        Node.Clients.Follow(_view = new ClientView(RootCopy.Empty, [], settings.Unreachable("")));
        _visitor = parts.ActorOf(LocalProps.Create(() => new Visitor(this, parts, settings)), "replication-visitor");
        Node.Clients.Lacks = group => _visitor.Tell(new Visitor.Lacks(group), ActorRefs.NoSender);
        Node.Jobs.Repeat("look up the seeds", Pause, async stop =>
        {
            if (View.Up.Count == 0 || View.Nodes.Except(View.Up).Any())
                _visitor.Tell(new Visitor.SeedsFound(await settings.Seeds(stop).ConfigureAwait(false)), ActorRefs.NoSender);
        });
        Node.Jobs.Repeat("log what the client node waits for", 3 * Pause, _ => LogAsync());
    }

    public DisklessNode Node { get; }

    public ClientView View => _view;

    /// <summary>The first id that this process has learned, for the <see cref="Visitor"/>; zero until then.</summary>
    public UInt128 ClusterId { get; set; }

    /// <summary>What the nodes that answer say about regions. The <see cref="Visitor"/> sets it.</summary>
    public IReadOnlyList<RegionWait> RegionWaits { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = [];

    /// <summary>The client of a group. The cluster creates the group with these settings, unless it has one of that name.</summary>
    public GroupHandle Require(GroupId group, IReadOnlyDictionary<string, string> settings)
    {
        _visitor.Tell(new Visitor.Want(new Definition(group.Value, IsKeyspace: false, settings)), ActorRefs.NoSender);
        return Node.Replication.Find(group);
    }

    /// <summary>Null while the view has no such group.</summary>
    public IReplicatedGroup? FindGroup(string name) => View.HoldersOf(new GroupId(name)) is [] ? null : Node.Replication.Group(name);

    public void Follow(ClientView view) => Node.Clients.Follow(_view = view);

    /// <summary>Stops the jobs, and ends the sessions in all groups that answer soon.</summary>
    public Task StopAsync() => Task.WhenAll(Node.Clients.Used.Select(EndSessionAsync).Prepend(Node.Jobs.StopAsync()));

    private Task EndSessionAsync(GroupId group)
    {
        var done = new TaskCompletionSource(_parts.Continuations);
        Node.Clients.Tell(new ForClient(group, new EndSession(Pause, done.SetResult)));
        return done.Task;
    }

    // A trouble is logged when it has lasted from one round to the next.
    private Task LogAsync()
    {
        var now = View.Trouble;
        if (now == _trouble.Seen && now != _trouble.Logged)
        {
            _trouble.Logged = now;
            if (now.Length > 0)
                _parts.Log.Warning("{0}", now);
            else
                _parts.Log.Info("the client node reaches {0}", string.Join(", ", View.Up));
        }

        _trouble.Seen = now;
        return Task.CompletedTask;
    }
}
