namespace Actors.Edge.Certificates;

/// <summary>What an operator learns about the certificate of a host.</summary>
/// <param name="State">One of waiting, ordering, failed, valid, renewing and expired.</param>
/// <param name="NextOrder">Null while an order is under way.</param>
/// <param name="Error">The latest one since the last certificate.</param>
internal sealed record CertificateStatus(
    string Host, string State, DateTimeOffset? Expires = null, DateTimeOffset? NextOrder = null, string? Error = null)
{
    public static CertificateStatus Of(HostCertificate record, DateTimeOffset now)
    {
        var state = record switch
        {
            { Issued: { } issued } => issued.Until <= now ? "expired" : record.Attempt is null ? "valid" : "renewing",
            { Attempt: not null } => "ordering",
            _ => record.Failures > 0 ? "failed" : "waiting",
        };
        var next = record.Attempt is null ? record.RetryAt ?? record.Issued?.RenewAt : null;
        return new CertificateStatus(record.Host, state, record.Issued?.Until, next, record.Error);
    }

    public override string ToString() => $"certificate of {Host}: {State}"
        + (Expires is null ? "" : $", expiry {Expires:u}")
        + (NextOrder is null ? "" : $", next order {NextOrder:u}")
        + (Error is null ? "" : $"; last error: {Error}");
}
