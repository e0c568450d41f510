using System.Net;
using System.Net.Sockets;

namespace Actors.Testing;

/// <summary>Passes the connections of a public address on to a port of 127.0.0.1, as the host of a container does.</summary>
internal sealed class PortMapping : IDisposable
{
    private readonly TcpListener _listener;
    private volatile bool _hasAnswered;

    public PortMapping(IPEndPoint from, int to)
    {
        _listener = new TcpListener(from);
        _listener.Start();
        _ = AcceptAsync(to);
    }

    /// <summary>True when the inner port has sent bytes.</summary>
    public bool HasAnswered => _hasAnswered;

    public void Dispose() => _listener.Dispose();

    // Both loops end with the exception of a closed socket.
    private async Task AcceptAsync(int to)
    {
        while (true)
            _ = PassAsync(await _listener.AcceptTcpClientAsync(), to);
    }

    private async Task PassAsync(TcpClient accepted, int to)
    {
        using var outer = accepted;
        using var inner = new TcpClient();
        await inner.ConnectAsync(IPAddress.Loopback, to);
        var inward = outer.GetStream().CopyToAsync(inner.GetStream());
        var first = new byte[1];
        await inner.GetStream().ReadExactlyAsync(first);
        await outer.GetStream().WriteAsync(first);
        _hasAnswered = true;
        await Task.WhenAny(inward, inner.GetStream().CopyToAsync(outer.GetStream()));
    }
}
