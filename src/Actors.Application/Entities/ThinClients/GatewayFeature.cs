using Actors.Clustering;
using Actors.Contracts;
using Actors.Hosting;
using Actors.Indexes;
using Actors.Persistence;
using Akka;
using Akka.Actor;
using Akka.Cluster;
using Akka.Hosting;
using Akka.Remote.Transport;

namespace Actors.ThinClients;

/// <summary>Lets clients call the entities and use the topics of this node.</summary>
internal sealed class GatewayFeature(ActorsBuilder declared) : NodeFeature
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    /// <summary>At a graceful shutdown, the calls of clients get so long to end. Akka allows a phase 5 s.</summary>
    private static readonly TimeSpan DrainLimit = TimeSpan.FromSeconds(3);

    private readonly Lock _lock = new();
    private readonly List<ClientSession> _sessions = [];
    private HostParts _parts = null!;
    private Func<bool> _pollRemoval = () => false;
    private GatewayOffer _offer = new();
    private ITimer? _timer;
    private bool _isActive;

    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Store, Listen), StartStep.In(NodeStage.Active, Begin)];

    public ActorsBuilder Declared => declared;

    /// <summary>By the names of their entities.</summary>
    public Dictionary<string, IActorRef> Regions { get; private set; } = [];

    /// <summary>By their signatures.</summary>
    public Dictionary<string, IndexReader> Indexes { get; private set; } = [];

    private Cluster? Cluster => _parts.IsMember ? Cluster.Get(_parts.System) : null;

    private ClusterIdentity? Identity => _parts.Host.Node.Root?.Local.Identity;

    private ContractFeature Contracts => field ??= _parts.Plan.Find<ContractFeature>()!;

    private bool CanServe
    {
        get
        {
            var lacksLease = _parts.Gates is { Entities.IsOpen: false };
            return _isActive && Contracts.Gate.IsOpen && !lacksLease && Cluster?.SelfMember.Status is null or MemberStatus.Up;
        }
    }

    private void Listen(HostParts parts)
    {
        _parts = parts;
        _offer = new GatewayOffer
        {
            Application = parts.System.Name,
            Regions = declared.Entities.Values.ToDictionary(name => name, declared.Durable.ContainsKey),
            Topics = [.. declared.Topics.Keys],
            Indexes = [.. parts.HostedIndexes.Select(index => index.Layout.Signature)],
        };
        parts.GatewayPort.Open = Accept;
    }

    private void Begin(HostParts parts)
    {
        var actors = ActorRegistry.For(parts.System).ToDictionary();
        Regions = declared.Entities.ToDictionary(entity => entity.Value, entity => actors[entity.Key]);
        Indexes = parts.HostedIndexes.ToDictionary(index => index.Layout.Signature, index => parts.IndexAdmin.ReaderOf(index));
        if (Cluster is { } cluster)
            _pollRemoval = AskRepeater.RemovalsOf(cluster);
        _isActive = true;
        Review();
        CoordinatedShutdown.Get(parts.System).AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, "gateway", DrainAsync);
    }

    private ClientSession Accept(AssociationHandle connection)
    {
        var session = new ClientSession(_parts.System, this, connection, _parts.Calls, _parts.Credit, () => _parts.EntityWaits);
        lock (_lock)
        {
            Review();
            _sessions.Add(session);
            session.Send(_offer);
            _timer ??= TimeProvider.System.CreateTimer(_ => Review(), state: null, Interval, Interval);
        }

        return session;
    }

    private void Review()
    {
        lock (_lock)
        {
            _sessions.RemoveAll(session => session.IsClosed);
            _parts.Credit.Clients = _sessions.Count;
            var offer = _offer with { IsServing = CanServe, Removals = _offer.Removals + (_pollRemoval() ? 1 : 0) };
            offer.ContractsAt = Contracts.RecordedAt;
            if (offer is { IsServing: true, ClusterId: "" } && Identity is { } identity)
                offer.ClusterId = ClusterIdentity.TextOf(identity.Id);
            if (offer != _offer)
                _sessions.ForEach(session => session.Send(offer));
            _offer = offer;
            if (_sessions.Count > 0)
                return;
            _timer?.Dispose();
            _timer = null;
        }
    }

    // The first pause is for calls that are on their way.
    private async Task<Done> DrainAsync()
    {
        ClientSession[] sessions;
        lock (_lock)
        {
            sessions = CanServe ? [.. _sessions] : [];
            _isActive = false;
            Review();
        }

        for (var waited = TimeSpan.Zero; sessions.Length > 0 && waited < DrainLimit; waited += Interval)
        {
            await Task.Delay(Interval).ConfigureAwait(false);
            sessions = Array.FindAll(sessions, session => session.HasRequests);
        }

        return Done.Instance;
    }
}
