using System.Diagnostics;
using Actors.Clustering;

namespace Actors.ThinClients;

/// <summary>The gateways of a client: which one to take, or why none serves. The router's lock guards it.</summary>
/// <param name="application">The name of the actor system.</param>
/// <param name="mayCall">Gets the <see cref="GatewayOffer.ContractsAt"/> of a gateway.</param>
internal sealed class GatewayPool(string application, Func<long, bool> mayCall)
{
    /// <summary>In an election, all nodes lack their lease for a moment.</summary>
    private static readonly TimeSpan UnhealthyAfter = TimeSpan.FromSeconds(5);

    private readonly List<GatewayLink> _links = [];
    private readonly Dictionary<GatewayTarget, ShardHomes> _called = [];
    private string? _otherApplication;
    private long? _servedAt;

    /// <summary>Null before the start.</summary>
    public ClientNode? Client { get; set; }

    /// <summary>Names a type of entity that this client has called, and no node has; usually null.</summary>
    public string? TroubleWithEntities => FirstMissing(_called.Keys);

    /// <summary>Null until the client has found its cluster.</summary>
    private string? ClusterId => field ??= Client is { View.Up.Count: > 0 } client ? ClusterIdentity.TextOf(client.ClusterId) : null;

    private string WhyNoGateway => (_otherApplication, Client?.View) switch
    {
        ({ } other, _) => $"the nodes run the application '{other}', and not '{application}': change the name or the seeds",
        (_, { Up: [] } view) => view.Trouble,
        (_, var view) =>
            $"no node serves this client: it needs one that has entities or topics, and a quorum{view?.Unreached}",
    };

    /// <summary>Why this client cannot call, or cannot hear one of its topics; usually null.</summary>
    public string? TroubleWith(IEnumerable<string> topics)
    {
        NoteServing();
        var isServed = _servedAt is { } last && Stopwatch.GetElapsedTime(last) < UnhealthyAfter;
        return isServed ? FirstMissing(topics.Select(name => new GatewayTarget(name, TargetKind.Topic))) : WhyNoGateway;
    }

    public string WhyNoGatewayFor(GatewayTarget target) => FirstMissing([target]) ?? WhyNoGateway;

    public bool Serves(GatewayLink link, GatewayTarget target) => IsServing(link) && link.Has(target);

    /// <summary>The next gateway that serves, or any without one before. Null for none.</summary>
    public GatewayLink? After(GatewayLink? before, GatewayTarget target) =>
        FirstServing(target, before is null ? Random.Shared.Next(_links.Count) : _links.IndexOf(before) + 1);

    /// <summary>The home of the entity if that is known. A topic keeps the order of each node, so it stays with one.</summary>
    public GatewayLink? For(GatewayTarget target, string entity)
    {
        if (target.Kind is TargetKind.Topic)
            return FirstServing(target, from: 0);
        if (!_called.TryGetValue(target, out var homes))
        {
            homes = new ShardHomes();
            _called[target] = homes;
        }

        return homes.Of(entity) is { } home && Serves(home, target) ? home : After(before: null, target);
    }

    /// <summary>Null for a topic.</summary>
    public ShardHomes? HomesOf(GatewayTarget target) => _called.GetValueOrDefault(target);

    /// <summary>True when the offer reports the removal of a member.</summary>
    public bool Take(GatewayLink link, GatewayOffer offer)
    {
        _otherApplication = offer.Application == application ? null : offer.Application;
        if (link.IsClosed || _otherApplication is not null)
            return false;
        var isNew = !_links.Contains(link);
        var isRemoval = !isNew && offer.Removals != link.Offer.Removals;
        if (isNew)
            _links.Add(link);

        // A frozen member keeps its connection and its offer.
        if (isRemoval)
            _called.Values.ToList().ForEach(homes => homes.Clear());
        NoteServing();
        link.Offer = offer;
        return isRemoval;
    }

    public void Remove(GatewayLink link)
    {
        NoteServing();
        link.IsClosed = true;
        _links.Remove(link);
    }

    // Another cluster may have taken the address.
    private bool IsServing(GatewayLink link) =>
        link is { Offer.IsServing: true, IsClosed: false } && link.Offer.ClusterId == ClusterId && mayCall(link.Offer.ContractsAt);

    private string? FirstMissing(IEnumerable<GatewayTarget> targets) => targets
        .Where(target => _links.Count > 0 && !_links.Exists(link => link.Has(target)))
        .Select(target => target.WhyMissing)
        .FirstOrDefault();

    private void NoteServing()
    {
        if (_links.Exists(IsServing))
            _servedAt = Stopwatch.GetTimestamp();
    }

    private GatewayLink? FirstServing(GatewayTarget target, int from)
    {
        for (var step = 0; step < _links.Count; step++)
        {
            var link = _links[(from + step) % _links.Count];
            if (Serves(link, target))
                return link;
        }

        return null;
    }
}
