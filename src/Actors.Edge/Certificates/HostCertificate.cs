using System.Buffers.Text;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Actors.Hosting;
using Actors.Hosting.Platform;

namespace Actors.Edge.Certificates;

/// <summary>All that is stored about the certificate of one host.</summary>
/// <remarks>Replicas of the control group write it again as they have read it. So a new member needs a new level.</remarks>
/// <param name="Revision">The store raises it with each write. 0 before the first.</param>
internal sealed record HostCertificate(string Host, long Revision = 0)
{
    public IssuedCertificate? Issued { get; init; }

    /// <summary>The order that is under way.</summary>
    public Attempt? Attempt { get; init; }

    /// <summary>The attempts that have failed since the last certificate.</summary>
    public int Failures { get; init; }

    public string? Error { get; init; }

    /// <summary>After an error, the authority is not asked before this time.</summary>
    public DateTimeOffset? RetryAt { get; init; }
}

/// <param name="Directory">Of the authority.</param>
/// <param name="Key">For the new certificate.</param>
/// <param name="IsRepeat">The attempt before it ended before its order was stored.</param>
/// <param name="Order">Its URL. Null until the authority has answered.</param>
/// <param name="Answer">To the challenge: the token, a dot, and the thumbprint of the account.</param>
internal sealed record Attempt(
    DateTimeOffset Began, string Directory, SealedKey Key, bool IsRepeat, string? Order = null, string? Answer = null);

/// <param name="Chain">In PEM, with the host's certificate first.</param>
/// <param name="Directory">Of the authority.</param>
internal sealed record IssuedCertificate(string Chain, SealedKey Key, string Directory, DateTimeOffset Until, DateTimeOffset RenewAt)
{
    /// <summary>Checks the result of an order, so that a useless certificate never replaces a good one.</summary>
    public static IssuedCertificate Of(string pem, string host, Attempt attempt, KeySeal seal, DateTimeOffset now)
    {
        var chain = Parse(pem);
        if (chain is not [var own, ..] || !own.MatchesHostname(host) || own.NotAfter <= now)
            throw new AcmeException($"the authority sent no certificate that is valid for {host}");
        var until = new DateTimeOffset(own.NotAfter.ToUniversalTime());
        var renewAt = until - ((until - now) / 3);
        var issued = new IssuedCertificate(chain.ExportCertificatePems(), attempt.Key, attempt.Directory, until, renewAt);
        issued.Open(host, seal);
        return issued;
    }

    /// <exception cref="CryptographicException">The key cannot be opened, or is not that of the certificate.</exception>
    public SslStreamCertificateContext Open(string host, KeySeal seal)
    {
        using var key = seal.Open(Key, host);
        return Parse(Chain) is [var own, ..] chain
            && own.PublicKey.ExportSubjectPublicKeyInfo().SequenceEqual(key.ExportSubjectPublicKeyInfo())
            ? GivenChain.ContextOf(TlsKeys.Usable(own.CopyWithPrivateKey(key)), chain)
            : throw new CryptographicException("the authority sent a certificate for another key");
    }

    /// <summary>Names the certificate at its authority (RFC 9773, section 4.1). Null if it lacks the id of the issuer's key.</summary>
    public string? RenewalId()
    {
        using var own = X509Certificate2.CreateFromPem(Chain);
        return own.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault()?.KeyIdentifier is { } issuer
            ? $"{Base64Url.EncodeToString(issuer.Span)}.{Base64Url.EncodeToString(own.SerialNumberBytes.Span)}"
            : null;
    }

    public TimeSpan Lifetime()
    {
        using var own = X509Certificate2.CreateFromPem(Chain);
        return Until - own.NotBefore;
    }

    private static X509Certificate2Collection Parse(string pem)
    {
        var chain = new X509Certificate2Collection();
        chain.ImportFromPem(pem);
        return chain;
    }
}
