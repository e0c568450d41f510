using Actors.Edge.Serving;

namespace Actors.Edge.Certificates;

/// <summary>The part of an edge's report that is about ordered certificates.</summary>
/// <param name="Revision">The edge answers all challenges up to this revision, even if its disk is full.</param>
/// <param name="Secrets">See <see cref="KeySeal.Ids"/>.</param>
/// <param name="Urgent">See <see cref="ServedCertificates.MostUrgent"/>.</param>
/// <param name="Trouble">See <see cref="ServedCertificates.Trouble"/>.</param>
internal sealed record CertificateReport(
    long Revision, IReadOnlyList<string> Secrets, IReadOnlyList<CertificateStatus> Urgent, string? Trouble)
{
    public static CertificateReport Of(Sites sites, NetworkNode node) => new(
        sites.State.HasBlanks() ? 0 : sites.State.Revision, node.Settings.Acme?.Seal.Ids ?? [],
        sites.Ordered.MostUrgent(node.Time.GetUtcNow()), sites.Ordered.Trouble);
}
