using System.Text.Json.Nodes;
using Actors.Clustering;
using Actors.Edge.Control;
using Actors.Edge.Following;
using Actors.Edge.Settings;
using Actors.Hosting.Configuration;

namespace Actors.Edge.Certificates;

/// <summary>Stores certificates in the control group. They reach the edges like all other changes.</summary>
internal sealed class NetworkCertificates(NetworkNode node) : ICertificateStore
{
    /// <summary>A dead edge must not let certificates expire. After this time, DNS has stopped naming it.</summary>
    private static readonly TimeSpan SilencePatience = TimeSpan.FromMinutes(1);

    private EdgeState _state = EdgeState.Empty;
    private Dictionary<long, string[]> _hosts = [];     // by the revision of their settings

    /// <summary>Lets a node order whenever it leads the control group.</summary>
    public static void Start(NetworkNode node, ClusterNode cluster, HttpMessageInvoker http)
    {
        var orders = new CertificateOrders(node.Settings.Acme!, new NetworkCertificates(node), http, node.Time, node.Log);
        cluster.RepeatAsLeader(node.Control.Group.Id, "order certificates", TimeSpan.FromSeconds(1), orders.AdvanceAsync, jobs: node.Jobs);
    }

    /// <summary>The hosts of a distribution with <c>acme = on</c> that an authority can validate.</summary>
    public static IEnumerable<string> HostsOf(string id, Edition edition, NetworkSettings network) =>
        edition.Hosts.Concat(network.HasLocalDomain ? [] : [$"{id}.{network.Domain}"]).Where(HostNames.IsOrderable);

    public static IReadOnlyList<HostCertificate> RecordsOf(IEnumerable<string> hosts, IEnumerable<Change> changes)
    {
        var stored = changes.Select(change => change.Certificate).OfType<HostCertificate>().ToDictionary(record => record.Host);
        return [.. hosts.Distinct().Select(host => stored.GetValueOrDefault(host) ?? new HostCertificate(host))];
    }

    public static async Task<IReadOnlyList<CertificateStatus>> StatusAsync(NetworkNode node, DistributionRecord distribution)
    {
        var hosts = distribution.Editions().SelectMany(edition => WantedBy(distribution.Id, edition, node.Settings)).ToList();
        if (hosts.Count == 0)
            return [];
        var records = RecordsOf(hosts, (await node.Control.NewsAsync(0)).Changes);
        return [.. records.Select(record => CertificateStatus.Of(record, node.Time.GetUtcNow()))];
    }

    public async Task<IReadOnlyList<HostCertificate>> WantedAsync()
    {
        if (await node.Control.NewsAsync(_state.Revision) is var news && _state.Accepts(news))
            _state = _state.With(news);
        _hosts = _state.Changes.Where(change => change.Distribution?.Current is not null).ToDictionary(
            change => change.Revision,
            change => _hosts.GetValueOrDefault(change.Revision)
                ?? [.. WantedBy(change.Distribution!.Id, change.Distribution.Current!, node.Settings)]);
        var hosts = _hosts.Values.SelectMany(each => each).ToList();
        await ClearOthersAsync(hosts);
        return RecordsOf(hosts, _state.Changes);
    }

    public async Task<HostCertificate> WriteAsync(HostCertificate record) => (await node.Control.SetCertificateAsync(record)).Certificate!;

    public Task<SealedKey> AccountKeyAsync(string name, SealedKey proposed) => node.Control.AddAccountAsync(name, proposed);

    public async Task<string?> ObstacleAsync(HostCertificate record)
    {
        var reports = await Task.WhenAll(node.Edges.All.Select(edge => node.Edges.AskAsync(edge, record.Revision)));
        var skipsSilent = node.Time.GetUtcNow() - record.Attempt!.Began > SilencePatience && reports.Any(report => report is not null);
        return node.Edges.All.Zip(reports, (edge, report) => report switch
        {
            null => skipsSilent ? null : $"the order waits for {edge.Name}, which does not answer",
            { Certificates: null } => $"the order waits for {edge.Name}, which reports no certificates: upgrade it",
            { Certificates: var own } when own.Revision < record.Revision => $"the order waits for {edge.Name}, which lacks the challenge",
            { Certificates: var own } when !own.Secrets.Contains(record.Attempt.Key.Secret) =>
                $"the order waits for {edge.Name}, which lacks the secret of {node.Settings.Node}: give both the same acme.secret-file",
            _ => null,
        }).FirstOrDefault(obstacle => obstacle is not null);
    }

    /// <summary>Reads only <c>acme</c>, so that renewals continue when this node cannot read another setting.</summary>
    private static IEnumerable<string> WantedBy(string id, Edition edition, NetworkSettings network) =>
        SettingsBlock.Of(SettingsDocument.ToHocon(JsonNode.Parse(edition.Json)), "distribution", []).Switch("acme", false)
            ? HostsOf(id, edition, network)
            : [];

    /// <summary>A certificate stays until it expires, because its host may come back or move to another distribution.</summary>
    private async Task ClearOthersAsync(List<string> wanted)
    {
        var records = _state.Changes.Select(change => change.Certificate).OfType<HostCertificate>();
        foreach (var record in records.ExceptBy(wanted, record => record.Host))
        {
            var valid = record.Issued?.Until > node.Time.GetUtcNow() ? record.Issued : null;
            if (new HostCertificate(record.Host, record.Revision) { Issued = valid } is var cleared && cleared != record)
                await WriteAsync(cleared);
        }
    }
}
