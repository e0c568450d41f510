using System.Net;
using System.Net.Sockets;
using Actors.Edge.Serving;
using Actors.Hosting;
using Microsoft.AspNetCore.Http;

namespace Actors.Edge.Hosting;

/// <summary>Asks edges for their health as a new viewer would: each time on a connection of its own.</summary>
internal sealed class HealthProbe : IDisposable
{
    private const string Agent = "actors-probe";

    private readonly HttpMessageInvoker _http = new(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false });

    public static bool IsProbe(HttpRequest request) => request.Path.Value == SiteServer.HealthPath && request.Headers.UserAgent == Agent;

    /// <inheritdoc cref="Peers.IEdgeLinks.CanConnectAsync"/>
    public static async Task<bool> CanConnectAsync(NodeAddress address, TimeSpan timeout)
    {
        using var limit = new CancellationTokenSource(timeout);
        try
        {
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(address.Host, address.Port, limit.Token);
            return true;
        }
        catch (Exception e) when (e is OperationCanceledException or SocketException)
        {
            return false;
        }
    }

    public async Task<bool> IsHealthyAsync(NodeAddress address, TimeSpan timeout)
    {
        using var limit = new CancellationTokenSource(timeout);
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{address}{SiteServer.HealthPath}");
        request.Headers.Add("User-Agent", Agent);
        request.Headers.ConnectionClose = true;
        try
        {
            using var response = await _http.SendAsync(request, limit.Token);
            return response.StatusCode is HttpStatusCode.OK;
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException or SocketException)
        {
            return false;
        }
    }

    public void Dispose() => _http.Dispose();
}
