using System.Buffers;
using System.Net;
using Actors.Edge.Settings;
using Actors.HttpCache.Telemetry;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Actors.Edge.Hosting;

/// <summary>Gives each connection from a trusted balancer the address of its viewer.</summary>
internal static class ProxyProtocol
{
    /// <summary>Does nothing without <c>proxy-protocol = on</c>. The header comes before TLS, and so must this call.</summary>
    public static ListenOptions UseProxyProtocol(this ListenOptions listen, LocalSettings settings)
    {
        if (!settings.RequiresProxyHeader)
            return listen;
        var log = listen.ApplicationServices.GetRequiredService<ILoggerFactory>().CreateLogger("Actors.Edge");
        var warnings = new WarningLimit(TimeSpan.FromSeconds(5), TimeProvider.System);
        listen.Use(async (ConnectionContext connection, ConnectionDelegate next) =>
        {
            var sender = (connection.RemoteEndPoint as IPEndPoint)?.Address;
            var status = settings.TrustedProxies.Contains(sender)
                ? await UnwrapAsync(connection, listen.KestrelServerOptions.Limits.RequestHeadersTimeout)
                : OperationStatus.Done;
            if (status is OperationStatus.Done)
                await next(connection);
            else if (status is OperationStatus.InvalidData && warnings.TryTake())
                log.LogWarning("{Balancer} has sent no PROXY header: turn it on there, or set proxy-protocol = off", sender);
        });
        return listen;
    }

    /// <returns><see cref="OperationStatus.NeedMoreData"/> if the connection or the time ends first.</returns>
    private static async Task<OperationStatus> UnwrapAsync(ConnectionContext connection, TimeSpan patience)
    {
        var input = connection.Transport.Input;
        using var limit = new CancellationTokenSource(patience);
        try
        {
            while (true)
            {
                var read = await input.ReadAsync(limit.Token);
                var data = read.Buffer;
                var status = ProxyHeader.Read(data.Slice(0, Math.Min(data.Length, ProxyHeader.MaxLength)).ToArray(), out var header);
                if (status is OperationStatus.Done)
                {
                    input.AdvanceTo(data.GetPosition(header.Length));
                    connection.RemoteEndPoint = header.Viewer ?? connection.RemoteEndPoint;
                    return status;
                }

                input.AdvanceTo(data.Start, data.End);
                if (status is OperationStatus.InvalidData || read.IsCompleted)
                    return status;
            }
        }
        catch (Exception e) when (e is OperationCanceledException or IOException)
        {
            return OperationStatus.NeedMoreData;        // many health checks only connect, and then reset
        }
    }
}
