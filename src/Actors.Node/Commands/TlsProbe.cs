using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Actors.Hosting;

namespace Actors.Node.Commands;

/// <summary>Finds out whether a node that does not answer plain HTTP uses TLS, for a better error message. It only checks whether the server sends a certificate.</summary>
internal static class TlsProbe
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    public static async Task<bool> SpeaksTlsAsync(Uri node)
    {
        var isShown = false;
        using var limit = new CancellationTokenSource(Patience);
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(node.DnsSafeHost, node.Port, limit.Token);
            await using var tls = new SslStream(client.GetStream(), leaveInnerStreamOpen: false, (_, certificate, _, _) =>
            {
                isShown = certificate is not null;
                return false;
            });
            await tls.AuthenticateAsClientAsync(
                new SslClientAuthenticationOptions { TargetHost = node.DnsSafeHost, CertificateChainPolicy = CertificateTrust.Offline() },
                limit.Token);
        }
        catch (Exception e) when (e is IOException or SocketException or AuthenticationException or OperationCanceledException)
        {
            // This client or the server ends the handshake. Only the certificate matters.
        }

        return isShown;
    }
}
