using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Akka.Event;
using Akka.Remote.Transport.DotNetty;

namespace Actors.Hosting.Connections;

/// <summary>The TLS of direct connections: the certificate that Akka.Remote sends, and the check that it applies to those of others.</summary>
internal sealed class ConnectionTls(X509Certificate2 certificate, CertificateValidationCallback validator, ILoggingAdapter log)
{
    public async Task<Stream> ConnectAsync(Stream stream, string host, CancellationToken cancellation)
    {
        var secured = new SslStream(stream);
        await secured.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = host,
            ClientCertificates = [certificate],
            RemoteCertificateValidationCallback = (_, other, chain, errors) => Accepts(other, chain, host, errors),
        }, cancellation).ConfigureAwait(false);
        return secured;
    }

    public async Task<Stream> AcceptAsync(Stream stream, string from, CancellationToken cancellation)
    {
        var secured = new SslStream(stream);
        await secured.AuthenticateAsServerAsync(new SslServerAuthenticationOptions
        {
            ServerCertificate = certificate,
            ClientCertificateRequired = true,
            RemoteCertificateValidationCallback = (_, other, chain, errors) => Accepts(other, chain, from, errors),
        }, cancellation).ConfigureAwait(false);
        return secured;
    }

    private bool Accepts(X509Certificate? other, X509Chain? chain, string from, SslPolicyErrors errors) => validator(other as X509Certificate2, chain, from, errors, log);
}
