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

    /// <summary>True when the owner limits each accepted connection for which <see cref="IsCallsOnly"/> is true.</summary>
    public bool AdmitsCallsOnly { get; set; }

    /// <summary>Null unless the system has a setup for TLS with a validator.</summary>
    public static ConnectionTls? Read(ActorSystem system, AkkaCheck akka, ILoggingAdapter log)
    {
        if (system.Settings.Setup.Get<DotNettySslSetup>() is not { HasValue: true, Value: { CustomValidator: { } check } ssl })
            return null;
        var certificate = check.Target is NodeIdentity ? null : new ApplicationCertificate(ssl, akka, log);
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

    /// <summary>True when the peer of an accepted connection may only call entities and use topics.</summary>
    public bool IsCallsOnly(Stream accepted) =>
        Identity is not null && CallsOnly.Marks((X509Certificate2)((SslStream)accepted).RemoteCertificate!);

    public async Task<Stream> ConnectAsync(NetworkStream stream, string host, CancellationToken cancellation)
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
            RemoteCertificateValidationCallback = CheckOf(host, PeerConnection.Of(stream.Socket), admitsCallsOnly: false),
        }, cancellation).ConfigureAwait(false);
        return secured;
    }

    public async Task<Stream> AcceptAsync(NetworkStream stream, string from, CancellationToken cancellation)
    {
        var certificate = await OwnCertificateAsync(cancellation).ConfigureAwait(false);
        var secured = new SslStream(stream);
        var options = ServerOptions(from, PeerConnection.Of(stream.Socket), certificate);
        await secured.AuthenticateAsServerAsync(options, cancellation).ConfigureAwait(false);
        return secured;
    }

    /// <param name="certificate">Null with an <see cref="Identity"/>.</param>
    public SslServerAuthenticationOptions ServerOptions(
        string from, PeerConnection connection, X509Certificate2? certificate = null) => new()
    {
        ServerCertificate = certificate,
        ServerCertificateContext = Identity?.PresentChain(),
        CertificateChainPolicy = Identity is null ? null : CertificateTrust.Offline(),
        AllowTlsResume = false,
        ClientCertificateRequired = IsMutual,
        RemoteCertificateValidationCallback = (sender, other, chain, errors) =>
            !IsMutual || CheckOf(from, connection, AdmitsCallsOnly)(sender, other, chain, errors),
    };

    private async Task<X509Certificate2?> OwnCertificateAsync(CancellationToken cancellation) =>
        own is null ? null : await own.GetAsync().WaitAsync(cancellation).ConfigureAwait(false);

    private RemoteCertificateValidationCallback CheckOf(string peer, PeerConnection connection, bool admitsCallsOnly) =>
        (_, other, chain, errors) => Identity?.Accepts(other as X509Certificate2, chain, peer, connection, admitsCallsOnly, log)
            ?? validator(other as X509Certificate2, chain, peer, errors, log);
}
