using System.Net.Security;
using Actors.Edge.Certificates;
using Actors.Edge.Control;
using Actors.Edge.Following;
using Actors.Edge.Peers;
using Actors.Edge.Settings;
using Actors.Edge.Signing;
using Actors.HttpCache.Storage;
using Akka.Configuration;

namespace Actors.Edge.Serving;

/// <summary>The distributions and keys of one edge at one revision. A change makes a new object, so that no request sees a mixture.</summary>
internal sealed class Sites
{
    /// <summary>Keeps the report small, which each node gets once a second.</summary>
    private const int MaxWarnings = 20;

    private readonly Dictionary<string, DistributionRecord> _records;
    private readonly Dictionary<string, Site> _byId = [];
    private readonly Dictionary<string, Site>.AlternateLookup<ReadOnlySpan<char>> _byHost = new Dictionary<string, Site>().GetAlternateLookup<ReadOnlySpan<char>>();
    private readonly Dictionary<string, Site> _byWildcard = [];     // by the text behind the star
    private readonly Dictionary<string, (SigningKey Record, PemKey? Key)> _keys = [];
    private readonly Dictionary<string, string> _refusals = [];
    private readonly string _domain;

    /// <param name="before">The sites in use until now. Null at the start.</param>
    public Sites(EdgeState state, Sites? before, NetworkSettings network, IEdgeDisk disk)
    {
        (Log, _domain) = (before?.Log ?? new RequestLog(), $".{network.Domain}");
        _records = state.Changes.Select(change => change.Distribution).OfType<DistributionRecord>().ToDictionary(record => record.Id);
        foreach (var (id, record) in _records)
        {
            if (record.EditionFor(network.Node) is { } edition && (Load(id, edition) ?? LastGood(id, record.Current!)) is { } site)
                _byId[id] = site;
        }

        // The old settings of a refused distribution may name a host that belongs to another distribution now.
        foreach (var site in _byId.Values.OrderBy(site => _refusals.ContainsKey(site.Id)))
        {
            foreach (var host in site.Settings.Hosts.Append(site.Host))
                (host[0] == '*' ? _byWildcard : _byHost.Dictionary).TryAdd(host.TrimStart('*'), site);
        }

        // An edge answers the challenges also for settings that it does not use.
        var ordered = _byId.Values.Where(site => site.Settings.UsesAcme)
            .SelectMany(site => NetworkCertificates.HostsOf(site.Id, site.Edition, network))
            .Concat(state.Changes.Where(change => change.Certificate?.Attempt is not null).Select(change => change.Certificate!.Host));
        Ordered = new ServedCertificates(NetworkCertificates.RecordsOf(ordered, state.Changes), network.Acme?.Seal, before?.Ordered);

        foreach (var key in state.Changes.Select(change => change.Key).OfType<SigningKey>().Where(key => key.PublicKey is not null))
            _keys[key.Id] = before?._keys.GetValueOrDefault(key.Id) is { } loaded && loaded.Record == key ? loaded : (key, PemKey.TryRead(key.PublicKey!));
        State = state with { LastGood = _refusals.Keys.Where(_byId.ContainsKey).ToDictionary(id => id, id => _byId[id].Edition) };
        Budgeted = _records.Values.SelectMany(record => record.Editions()).SelectMany(edition => edition.Budgets.Keys).ToHashSet();

        // An edge that cannot load staged settings may not have seen the current ones yet. With nothing else, it serves them without TLS.
        Site? LastGood(string id, Edition current)
        {
            var used = before?.Find(id) ?? Load(id, state.LastGood.GetValueOrDefault(id));
            return used?.Edition.Revision >= current.Revision ? used : Load(id, current) ?? used ?? Load(id, current, withCertificate: false);
        }

        Site? Load(string id, Edition? edition, bool withCertificate = true)
        {
            if (edition is null)
                return null;
            try
            {
                var site = before?.Find(id) is { } same && same.Edition.Revision == edition.Revision ? same : new Site(id, edition, network, Log);
                site.Certificate = withCertificate && site.Settings.Certificate is { } name ? disk.Certificate(name) : null;
                return site;
            }
            catch (ConfigurationException e)
            {
                _refusals.TryAdd(id, e.Message);
                return null;
            }
        }
    }

    public EdgeState State { get; }

    public ServedCertificates Ordered { get; }

    public RequestLog Log { get; }

    /// <summary>The origins that have a budget in any distribution.</summary>
    public IReadOnlySet<string> Budgeted { get; }

    /// <inheritdoc cref="EdgeReport.Refusals"/>
    public IReadOnlyDictionary<string, string> Refusals => _refusals;

    /// <inheritdoc cref="EdgeReport.Misleading"/>
    public Dictionary<string, string> Misleading => _byId.Values.Where(site => site.Settings.Misleading.Count > 0)
        .Take(MaxWarnings).ToDictionary(site => site.Id, site => site.Settings.Misleading[0]);

    public IEnumerable<SiteWarning> Warnings =>
        _byId.Values.SelectMany(site => site.Warnings.Select(line => new SiteWarning(site.Id, line)));

    /// <summary>The first warning of each distribution goes before the second of any.</summary>
    public IReadOnlyList<SiteWarning> ReportedWarnings => field ??=
    [
        .. Warnings.GroupBy(warning => warning.Distribution).SelectMany(ofSite => ofSite.Index())
            .OrderBy(each => each.Index).Select(each => each.Item).Take(MaxWarnings),
    ];

    /// <inheritdoc cref="EdgeReport.Trials"/>
    public Dictionary<string, Trial> Trials => _byId.Values.Where(site => _records[site.Id].Staged is not null).ToDictionary(site => site.Id, site => site.Trial);

    public Site? Find(ReadOnlySpan<char> id) => _byId.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(id, out var site) ? site : null;

    /// <summary>Another edge should use these very settings. During a roll-out, some do not.</summary>
    public bool IsAt(string edge, Site site) => _records.GetValueOrDefault(site.Id)?.EditionFor(edge)?.Revision == site.Edition.Revision;

    /// <param name="host">In lower case, without a port. Also <c>ID.EDGE.DOMAIN</c>, the name of a distribution at one edge.</param>
    public Site? AtHost(ReadOnlySpan<char> host)
    {
        host = host.EndsWith('.') ? host[..^1] : host;
        return _byHost.TryGetValue(host, out var site) ? site
            : host.EndsWith(_domain) ? Find(host[..host.IndexOf('.')])
            : _byWildcard.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(HostNames.BehindStar(host), out site) ? site : null;
    }

    /// <summary>The ordered certificate of a host, or else the one from the files of its distribution.</summary>
    /// <param name="host">In lower case.</param>
    public SslStreamCertificateContext? CertificateAt(string host, DateTimeOffset now = default) =>
        Ordered.Of(host.TrimEnd('.'), AtHost(host)?.Certificate, now);

    /// <summary>The certificates from files, by host. Null when the edge cannot read the files.</summary>
    public Dictionary<string, SslStreamCertificateContext?> CertificateFiles() => (
        from site in _byId.Values
        where site.Settings.Certificate is not null
        from host in site.Settings.Hosts.DefaultIfEmpty(site.Host)
        orderby _refusals.ContainsKey(site.Id)
        select (Host: host, site.Certificate)).DistinctBy(each => each.Host).ToDictionary();

    public PemKey? Key(string id, string group) => _keys.TryGetValue(id, out var key) && key.Record.Group == group ? key.Key : null;

    /// <summary>An invalidation also removes the copies of settings that are not in use, because a stopped roll-out brings them back.</summary>
    public IEnumerable<PurgeTarget> PurgesOf(Change change) => change.Invalidation is not { Distribution: var id } invalidation ? [] :
        from edition in _records[id].Editions().Append(Find(id)?.Edition).OfType<Edition>()
        let rewrites = UrlRules.RewritesIn(edition.Json)
        from named in invalidation.Targets
        let path = named.Split('?')[0]
        from target in Find(id)?.RouteOf(named).Behavior.Pages.Index is { } index && path is ['/', ..] and [.., '/']
            ? [named, path + index]
            : new[] { named }
        from asked in rewrites.SourcesOf(target).Prepend(target)
        from purge in InvalidationTarget.Purges(Site.KeyPrefixOf(id, edition), asked)
        select purge;
}
