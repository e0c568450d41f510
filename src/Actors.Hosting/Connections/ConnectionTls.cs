using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Actors.Hosting.Platform;
using Actors.Wire;
using Akka.Actor;
using Akka.Event;
using Akka.Remote.Transport.DotNetty;

namespace Actors.Hosting.Connections;

/// <summary>The TLS between nodes: the certificate of Akka.Remote's settings, and their check of other certificates.</summary>
/// <remarks>No session is resumed, because the other side would not show its intermediate certificates again.</remarks>
/// <param name="own">Null when the validator is that of a <see cref="NodeIdentity"/>.</param>
internal sealed class ConnectionTls(ApplicationCertificate? own, CertificateValidationCallback validator, ILoggingAdapter log)
{
    /// <summary>Has the renewed certificate and the intermediate ones. Null with an application's own TLS.</summary>
    public NodeIdentity? Identity { get; } = validator.Target as NodeIdentity;

    public ApplicationCertificate? Own => own;

    /// <summary>False when the side that connects shows no certificate.</summary>
    public bool IsMutual { get; init; } = true;

    /// <summary>Null unless the system has a setup for TLS with a validator.</summary>
    public static ConnectionTls? Of(ActorSystem system, ILoggingAdapter log)
    {
        if (system.Settings.Setup.Get<DotNettySslSetup>() is not { HasValue: true, Value: { CustomValidator: { } check } ssl })
            return null;
        var certificate = check.Target is NodeIdentity ? null : new ApplicationCertificate(ssl, AkkaCheck.Of(system), log);
        return new ConnectionTls(certificate, check, log);
    }

    /// <summary>Opens a connection, and secures it unless <paramref name="tls"/> is null.</summary>
    public static async Task<Stream> OpenAsync(ConnectionTls? tls, string host, int port, CancellationToken cancellation)
    {
        var socket = PeerSocket.Create();
        try
        {
            await socket.ConnectAsync(host, port, cancellation).ConfigureAwait(false);
            var stream = new NetworkStream(socket, ownsSocket: true);
            return tls is null ? stream : await tls.ConnectAsync(stream, host, cancellation).ConfigureAwait(false);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    public async Task<Stream> ConnectAsync(Stream stream, string host, CancellationToken cancellation)
    {
        var certificate = IsMutual ? await OwnCertificateAsync(cancellation).ConfigureAwait(false) : null;
        var secured = new SslStream(stream);
        await secured.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = host,
            ClientCertificates = certificate is null ? null : [certificate],
            ClientCertificateContext = Identity?.PresentChain(),
            CertificateChainPolicy = Identity is null ? null : CertificateTrust.Offline(),
            AllowTlsResume = false,
            RemoteCertificateValidationCallback = (_, other, chain, errors) => Accepts(other, chain, host, errors),
        }, cancellation).ConfigureAwait(false);
        return secured;
    }

    public async Task<Stream> AcceptAsync(Stream stream, string from, CancellationToken cancellation)
    {
        var certificate = await OwnCertificateAsync(cancellation).ConfigureAwait(false);
        var secured = new SslStream(stream);
        await secured.AuthenticateAsServerAsync(ServerOptions(from, certificate), cancellation).ConfigureAwait(false);
        return secured;
    }

    /// <param name="certificate">Null with an <see cref="Identity"/>.</param>
    public SslServerAuthenticationOptions ServerOptions(string from, X509Certificate2? certificate = null) => new()
    {
        ServerCertificate = certificate,
        ServerCertificateContext = Identity?.PresentChain(),
        CertificateChainPolicy = Identity is null ? null : CertificateTrust.Offline(),
        AllowTlsResume = false,
        ClientCertificateRequired = IsMutual,
        RemoteCertificateValidationCallback = (_, other, chain, errors) => !IsMutual || Accepts(other, chain, from, errors),
    };

    private async Task<X509Certificate2?> OwnCertificateAsync(CancellationToken cancellation) =>
        own is null ? null : await own.GetAsync().WaitAsync(cancellation).ConfigureAwait(false);

    private bool Accepts(X509Certificate? other, X509Chain? chain, string from, SslPolicyErrors errors) => validator(other as X509Certificate2, chain, from, errors, log);
}
