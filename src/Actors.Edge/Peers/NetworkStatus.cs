using System.Text.Json.Serialization;
using Actors.Edge.Certificates;
using Actors.Edge.Settings;

namespace Actors.Edge.Peers;

/// <param name="State">
/// One of <c>serving</c>, <c>slow</c>, <c>behind</c>, <c>cut off</c> (from the control group), <c>silent</c> (for the asked node),
/// <c>unreachable</c> (at a published address), <c>other domain</c>, <c>joining</c> and <c>leaving</c>.
/// </param>
/// <param name="Near">The edges that are about as near to this edge as its nearest neighbour.</param>
/// <param name="Warnings">One line each.</param>
internal sealed record EdgeStatus(
    string Name, string Region, string Viewers, string State, long Revision, DateTimeOffset? ConfirmedAt, int Load, Traffic Traffic,
    IReadOnlyDictionary<string, double> RoundTrips, IReadOnlyList<string> Near, IReadOnlyList<string> Warnings)
{
    /// <summary>The IP addresses that DNS names in place of the host of <see cref="Viewers"/>.</summary>
    public IReadOnlyList<string> Publish { get; init; } = [];

    /// <inheritdoc cref="EdgeAddress.Weight"/>
    public int Weight { get; init; } = EdgeAddress.UsualWeight;

    /// <summary>The port for HTTPS. Null without one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? TlsPort { get; init; }

    /// <summary>False for an edge that would refuse viewers, or soon will.</summary>
    [JsonIgnore]
    public bool IsForViewers => State is not (NetworkStatus.Joining or NetworkStatus.Leaving or NetworkStatus.OtherDomain);
}

/// <summary>The body of <c>GET /v1/edges</c>. It comes from the latest reports, so it needs no control group.</summary>
internal sealed record NetworkStatus(string Domain, IReadOnlyList<RegionNetwork> Networks, IReadOnlyList<EdgeStatus> Edges)
{
    public const string Serving = "serving";
    public const string Silent = "silent";
    public const string Unreachable = "unreachable";
    public const string OtherDomain = "other domain";
    public const string Joining = "joining";
    public const string Leaving = "leaving";

    /// <summary>How long a resolver may keep the address of an edge.</summary>
    public const int RecordSeconds = 20;

    private const double NearMs = 20;

    private static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(100);

    /// <inheritdoc cref="ServedCertificates.MostUrgent"/>
    public IReadOnlyList<CertificateStatus> Certificates { get; init; } = [];

    /// <summary>The file for <see cref="Settings.Locations"/> on the machine of the asked node; usually null.</summary>
    public string? Locations { get; init; }

    /// <inheritdoc cref="NetworkSettings.Places"/>
    public IReadOnlyDictionary<string, Place> Places { get; init; } = new Dictionary<string, Place>();

    /// <summary>The asked node probes the published addresses.</summary>
    public bool HasProbes { get; init; }

    /// <summary>Edges are missing that were not leaving, and no other edge has settings. So it is after the loss of a disk.</summary>
    public bool HasForgottenEdgesOf(NetworkStatus earlier)
    {
        var hasWorkingEdge = Edges.Any(edge => edge is { IsForViewers: true, Revision: > 0 });
        var missing = earlier.Edges.Where(edge => edge.IsForViewers).ExceptBy(Edges.Select(edge => edge.Name), edge => edge.Name);
        return Domain == earlier.Domain && !hasWorkingEdge && missing.Any();
    }

    public static NetworkStatus Of(NetworkNode node)
    {
        var reports = node.Edges.Live.Select(edge => edge.Report!).ToList();
        var lastWithdrawal = reports.Select(report => report.LastWithdrawal).DefaultIfEmpty().Max();
        return new NetworkStatus(node.Settings.Domain, node.Settings.Networks.Rows, [.. node.Edges.All.Select(edge =>
        {
            var roundTrips = edge.Report?.RoundTrips ?? new Dictionary<string, double>();
            return new EdgeStatus(
                edge.Name, edge.Address.Region, edge.Address.Viewers.ToString(), StateOf(edge), edge.Report?.Revision ?? 0, edge.Report?.ConfirmedAt, edge.Report?.Load ?? 0,
                edge.Report?.Traffic ?? default, roundTrips, [.. roundTrips.Where(trip => trip.Value <= roundTrips.Values.Min() + NearMs).Select(trip => trip.Key)], [.. WarningsOf(edge)])
            {
                Publish = [.. edge.Address.Hosts.Publish.Select(address => address.ToString())],
                Weight = edge.Report?.Weight ?? EdgeAddress.UsualWeight,
                TlsPort = edge.Address.Tls?.Port,
            };
        })])
        {
            Locations = node.Settings.LocationsFile,
            Places = node.Settings.Places,
            HasProbes = node.WatchesAll,
            Certificates = reports.Select(report => report.Certificates).MaxBy(report => report?.Revision)?.Urgent ?? [],
        };

        string StateOf(WatchedEdge edge) =>
            edge.Address.IsLeaving ? Leaving
            : !edge.IsLive ? Silent
            : edge.Report!.IsJoining ? Joining
            : edge.HasOtherDomain ? OtherDomain
            : edge.Probes.Any(probes => probes.IsUnreachable) ? Unreachable
            : !edge.Report.HasLease ? "cut off"
            : reports.Exists(other => other.Revision > edge.Report.Revision && other.ConfirmedAt + node.Settings.PeerTimeout < edge.HeardAt) ? "behind"
            : node.Edges.Live.Any(other => other.Address.Region == edge.Address.Region && IsMuchFaster(other, edge)) ? "slow"
            : Serving;

        static bool IsMuchFaster(WatchedEdge other, WatchedEdge edge) =>
            edge.RoundTrip - other.RoundTrip > Slow || (other.TakesWork && ProbeTimeOf(edge) - ProbeTimeOf(other) > Slow);

        static TimeSpan? ProbeTimeOf(WatchedEdge edge) => edge.Probes.Max(probes => probes.Fastest);

        IEnumerable<string> WarningsOf(WatchedEdge edge)
        {
            var revision = edge.Report?.Revision ?? 0;
            if (!edge.IsLive)
                yield return $"has not answered {node.Settings.Node} since {edge.HeardAt:u}";
            if (edge.HasOtherDomain)
                yield return $"has domain = {edge.Report!.Domain}, so it gets no viewers: write {node.Settings.Domain}, as the others have";
            foreach (var probes in edge.Probes.Where(probes => edge.TakesWork && (probes.IsUnreachable || probes.IsUntested)))
            {
                yield return probes.IsUnreachable
                    ? $"no longer answers {node.Settings.Node} at {probes.Address}"
                    : $"has never answered {node.Settings.Node} at {probes.Address}, so DNS names that address untested";
            }

            foreach (var origin in edge.IsLive ? edge.Report!.DeadPaths : [])
                yield return $"gets no answer from the origin {origin}";
            if (edge.Report?.ControlRefusal is { } refusal && reports.Find(report => report.ControlRefusal == refusal)?.Name == edge.Name)
                yield return $"gets no changes, because {refusal}";
            if (StateOf(edge) is Silent or "cut off" or "behind" && reports.Exists(other => other.Revision > revision))
                yield return $"has not confirmed the changes and invalidations after revision {revision}";
            if (revision < lastWithdrawal && edge.Report is not { IsJoining: true })
                yield return "may still accept a withdrawn key: until its lease ends, or with keys-when-cut-off = trust";
            if (edge.IsLive && edge.ClockAhead - node.Time.Correction is var ahead && ahead.Duration() > NetworkTime.Tolerance)
                yield return $"has a clock that is {ahead.Duration().TotalSeconds:F0} s {(ahead.Ticks > 0 ? "ahead" : "behind")}: set it, for example by NTP";
            if (edge.Report?.Certificates?.Trouble is { } trouble)
                yield return trouble;
            foreach (var (id, reason) in edge.Report?.Refusals ?? new Dictionary<string, string>())
                yield return $"cannot load the latest settings of {id}: {reason}";
            foreach (var (id, line) in edge.Report?.Misleading ?? new Dictionary<string, string>())
            {
                // All edges have the same settings, so one of them says it.
                if (reports.Find(report => report.Misleading.ContainsKey(id))?.Name == edge.Name)
                    yield return $"serves {id} with a misleading setting: {line}";
            }

            foreach (var warning in edge.Report?.Warnings ?? [])
            {
                if (reports.Find(report => report.Warnings.Contains(warning))?.Name == edge.Name)
                    yield return $"serves {warning.Distribution}, in which {warning.Line}";
            }
        }
    }
}
