using System.Net;
using ARSoft.Tools.Net.Dns;

namespace Actors.Node.Network;

/// <summary>Gives the DNS server only messages that pass <see cref="QueryCheck"/>, because it answers all that it gets.</summary>
internal sealed class CheckedTransport(IServerTransport inner) : IServerTransport
{
    public ushort DefaultAllowedResponseSize => inner.DefaultAllowedResponseSize;
    public bool SupportsMultipleResponses => inner.SupportsMultipleResponses;
    public bool AllowTruncatedResponses => inner.AllowTruncatedResponses;
    public TransportProtocol TransportProtocol => inner.TransportProtocol;

    public void Bind() => inner.Bind();

    public void Close() => inner.Close();

    public void Dispose() => inner.Dispose();

    public async Task<IServerConnection?> AcceptConnectionAsync(CancellationToken token = default) =>
        await inner.AcceptConnectionAsync(token) is { } connection ? new Connection(connection) : null;

    private sealed class Connection(IServerConnection inner) : IServerConnection
    {
        public IServerTransport Transport => inner.Transport;
        public IPEndPoint RemoteEndPoint => inner.RemoteEndPoint;
        public IPEndPoint LocalEndPoint => inner.LocalEndPoint;
        public bool CanRead => inner.CanRead;

        public Task<bool> InitializeAsync(CancellationToken token = default) => inner.InitializeAsync(token);

        public Task<bool> SendAsync(DnsRawPackage package, CancellationToken token = default) => inner.SendAsync(package, token);

        public void Dispose() => inner.Dispose();

        public async Task<DnsReceivedRawPackage?> ReceiveAsync(CancellationToken token = default)
        {
            while (CanRead && await inner.ReceiveAsync(token) is { } package)
            {
                // Only a datagram has its length set, and a buffer that is longer.
                var buffer = package.ToArraySegment(includeLengthHeader: false);
                var message = Transport.TransportProtocol is TransportProtocol.Udp ? buffer[..package.Length] : buffer;
                if (!QueryCheck.IsQuery(message))
                    continue;
                if (QueryCheck.RefusalOf(message) is not { } refusal)
                    return package;
                await SendAsync(new DnsRawPackage([(byte)(refusal.Length >> 8), (byte)(refusal.Length & 0xFF), .. refusal]), token);
            }

            // After null, the server would leave a TCP connection open until the garbage collector finds it.
            return Transport.TransportProtocol is TransportProtocol.Udp ? null : throw new EndOfStreamException();
        }
    }
}
