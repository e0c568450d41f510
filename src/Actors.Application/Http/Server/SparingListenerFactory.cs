using System.Net;
using Actors.Hosting.Http.Platform;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Actors.Hosting.Http;

/// <summary>
/// Refuses HTTP connections while few file descriptors are left. The store and Akka.Remote need some, and the runtime ends a process that cannot load its next
/// assembly.
/// </summary>
internal sealed class SparingListenerFactory(IOptions<SocketTransportOptions> options, ILoggerFactory loggers) : IConnectionListenerFactory
{
    private readonly SocketTransportFactory _sockets = new(options, loggers);

    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new Listener(await _sockets.BindAsync(endpoint, cancellationToken), loggers.CreateLogger<SparingListenerFactory>());

    private sealed class Listener(IConnectionListener sockets, ILogger log) : IConnectionListener
    {
        /// <summary>Twice the largest number of files that the store opens.</summary>
        private const int MostSpared = 512;

        private static readonly TimeSpan NoticeInterval = TimeSpan.FromMinutes(1);

        private readonly int _inUseAtStart = FileDescriptors.InUse();
        private int _usable;
        private long _nextNotice = Environment.TickCount64;

        public EndPoint EndPoint => sockets.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (await sockets.AcceptAsync(cancellationToken) is { } connection)
            {
                // The system assigns the lowest free number, so at least that many are in use.
                var inUse = (int)connection.Features.GetRequiredFeature<IConnectionSocketFeature>().Socket.Handle;
                if (inUse < _usable || inUse < (_usable = Usable()))
                    return connection;
                Notice(inUse);
                connection.Abort();
                await connection.DisposeAsync();
            }

            return null;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => sockets.UnbindAsync(cancellationToken);

        public ValueTask DisposeAsync() => sockets.DisposeAsync();

        /// <summary>
        /// Half of the descriptors that were free at the start are reserved. The limit is read again before each refusal, because an operator can raise it for
        /// a running process.
        /// </summary>
        private int Usable()
        {
            var limit = FileDescriptors.Limit();
            return limit - Math.Min(MostSpared, (limit - _inUseAtStart) / 2);
        }

        private void Notice(int inUse)
        {
            if (Environment.TickCount64 < _nextNotice)
                return;
            _nextNotice = Environment.TickCount64 + (long)NoticeInterval.TotalMilliseconds;
            log.LogWarning(
                "new HTTP connections are refused: {InUse} of this process's {Limit} file descriptors (ulimit -n) are in use, and the rest is reserved for the store and other nodes", inUse, FileDescriptors.Limit());
        }
    }
}
