using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Akka.Event;

namespace Actors.Hosting;

/// <summary>The connection below a TLS handshake.</summary>
internal sealed record PeerConnection(Func<bool> IsClosed, Action Close)
{
    public static PeerConnection Of(Socket socket) => new(() => socket.SafeHandle.IsClosed, socket.Dispose);
}

/// <summary>Closes each connection whose peer has left the list, or has lost its authority. Thread-safe.</summary>
/// <remarks>An expiry closes nothing, because a connection keeps the certificate of its handshake also after a renewal.</remarks>
/// <param name="presentTrust">Looks at the files. It returns the same object until they change.</param>
internal sealed class PeerConnections(Func<CertificateTrust> presentTrust, TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly List<Peer> _open = [];     // also the lock
    private bool _isWatching;

    /// <param name="chain">The peer's certificate, and then those that may lead to its authority.</param>
    /// <param name="trust">It has accepted the peer.</param>
    public void Add(
        PeerConnection connection, string address, IEnumerable<X509Certificate2> chain, CertificateTrust trust, ILoggingAdapter log)
    {
        // The handshake disposes its certificates.
        var peer = new Peer(connection, address, [.. chain.Select(certificate => certificate.RawData)], log) { AcceptedBy = trust };
        lock (_open)
        {
            _open.Add(peer);
            if (_isWatching)
                return;
            _isWatching = true;
        }

        _ = WatchAsync();
    }

    private async Task WatchAsync()
    {
        while (true)
        {
            await Task.Delay(Interval, time).ConfigureAwait(false);
            List<Peer> open;
            lock (_open)
            {
                _open.RemoveAll(peer => peer.Connection.IsClosed());
                _isWatching = _open.Count > 0;
                if (!_isWatching)
                    return;
                open = [.. _open];
            }

            var trust = presentTrust();
            open.FindAll(peer => peer.AcceptedBy != trust).ForEach(peer => peer.Review(trust));
        }
    }

    private sealed record Peer(PeerConnection Connection, string Address, List<byte[]> Chain, ILoggingAdapter Log)
    {
        public required CertificateTrust AcceptedBy { get; set; }

        public void Review(CertificateTrust trust)
        {
            AcceptedBy = trust;
            var chain = Chain.ConvertAll(X509CertificateLoader.LoadCertificate);
            if (!trust.Knows(chain[0], chain.Skip(1)))
            {
                Log.Warning("closed the connection with {0}: {1} is no longer trusted", Address, PinnedCertificates.NameOf(chain[0]));
                Connection.Close();
            }

            chain.ForEach(certificate => certificate.Dispose());
        }
    }
}
