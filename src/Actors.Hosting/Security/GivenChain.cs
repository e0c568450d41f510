using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Actors.Hosting;

/// <summary>Lets a server send the chain that it was given, whichever roots its own system trusts.</summary>
/// <remarks>
/// .NET ends a chain at the first root that it trusts. That drops a cross-signature, which clients with only an older root need.
/// If it trusts only the server's own certificate, it follows the given ones to their end. It would ignore an empty list.
/// </remarks>
internal static class GivenChain
{
    /// <summary>Not for mutual TLS: .NET would also check the other side's certificate against that trust.</summary>
    public static SslStreamCertificateContext ContextOf(X509Certificate2 certificate, X509Certificate2Collection chain) =>
        SslStreamCertificateContext.Create(certificate, chain, offline: true, SslCertificateTrust.CreateForX509Collection([certificate]));
}
