using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Actors.Node;

namespace Actors.Tests.NodeTests;

/// <summary>A server that is not a node. It gives every request the same answer.</summary>
internal sealed class CannedServer : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly X509Certificate2? _certificate;

    /// <param name="status">The status line, and possibly headers.</param>
    /// <param name="hasTls">True to accept only TLS.</param>
    /// <param name="hangsAfter">The beginning of an endless body. The server then sends nothing more, and keeps the connection open.</param>
    public CannedServer(string status, bool hasTls = false, string? hangsAfter = null)
    {
        if (hasTls)
        {
            var (certificate, key) = DevelopmentCertificates.SelfSigned("server", ["localhost"], DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
            _certificate = X509Certificate2.CreateFromPem(certificate, key).ForTls();
        }

        _listener.Start();
        var rest = hangsAfter is null ? "Content-Type: application/json\r\nContent-Length: 2\r\n\r\n{}" : $"\r\n{hangsAfter}";
        _ = ServeAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 {status}\r\nConnection: close\r\n{rest}"), hangs: hangsAfter is not null);
    }

    public string Host => $"127.0.0.1:{((IPEndPoint)_listener.LocalEndpoint).Port}";

    public void Dispose()
    {
        _listener.Dispose();
        _certificate?.Dispose();
    }

    private async Task ServeAsync(byte[] answer, bool hangs)
    {
        while (true)
        {
            try
            {
                using var client = await _listener.AcceptTcpClientAsync();
                Stream stream = client.GetStream();
                if (_certificate is not null)
                {
                    var tls = new SslStream(stream);
                    await tls.AuthenticateAsServerAsync(_certificate);
                    stream = tls;
                }

                _ = await stream.ReadAsync(new byte[65_536]);
                await stream.WriteAsync(answer);
                if (!hangs)
                    client.Client.Shutdown(SocketShutdown.Send);
                while (await stream.ReadAsync(new byte[65_536]) > 0)
                {
                }
            }
            catch (Exception e) when (e is IOException or AuthenticationException)
            {
                // The client has gone, or speaks no TLS: the next one.
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                return;
            }
        }
    }
}
