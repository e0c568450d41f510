using System.Collections.Concurrent;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Actors.Edge.Hosting;

/// <summary>The open connections of viewers. They may outlast a record of DNS, so an edge that leaves ends them.</summary>
internal sealed class ViewerConnections
{
    /// <summary>True for a connection that an earlier <see cref="Drain"/> has seen.</summary>
    private readonly ConcurrentDictionary<IConnectionLifetimeNotificationFeature, bool> _open = [];

    public async Task TrackAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var lifetime = connection.Features.Get<IConnectionLifetimeNotificationFeature>()!;
        _open[lifetime] = false;
        try
        {
            await next(connection);
        }
        finally
        {
            _open.TryRemove(lifetime, out _);
        }
    }

    /// <summary>Lets each connection end after its present requests. A new one stays until the next call, for its first request.</summary>
    /// <returns>True when none is open.</returns>
    public bool Drain()
    {
        foreach (var (connection, wasSeen) in _open)
        {
            if (wasSeen)
                connection.RequestClose();
            else
                _open.TryUpdate(connection, true, false);
        }

        return _open.IsEmpty;
    }
}
