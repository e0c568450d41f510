using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Actors.HttpCache.Tests;

/// <summary>A certificate for servers on this machine that exists only while the tests run.</summary>
internal static class TestCertificate
{
    public static readonly X509Certificate2 Value = Create();

    /// <summary>Accepts this certificate and no other.</summary>
    public static SslClientAuthenticationOptions Trust { get; } =
        new() { RemoteCertificateValidationCallback = (_, certificate, _, _) => Value.Equals(certificate) };

    private static X509Certificate2 Create()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        var request = new CertificateRequest("CN=127.0.0.1", key, HashAlgorithmName.SHA256) { CertificateExtensions = { names.Build() } };
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1)).ForTls();
    }
}
