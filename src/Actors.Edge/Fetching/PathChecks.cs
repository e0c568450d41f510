using Actors.Hosting;

namespace Actors.Edge.Fetching;

/// <summary>Tells a dead path from a slow page, by a new connection to the origin. Checks at the same time share one.</summary>
internal sealed class PathChecks(NetworkNode node)
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(3);

    private readonly Lock _gate = new();
    private readonly Dictionary<NodeAddress, Task<bool>> _running = [];

    /// <summary>Does not wait, so that the request gets its answer or the next origin at once.</summary>
    /// <param name="report">Gets true if the path works.</param>
    public void Start(Uri server, Action<bool> report) => node.Jobs.Start(nameof(PathChecks), async _ =>
    {
        var address = new NodeAddress(server.IdnHost, server.Port);
        Task<bool>? check;
        lock (_gate)
        {
            if (!_running.TryGetValue(address, out check) || check.IsCompleted)
            {
                check = node.Links.CanConnectAsync(address, ConnectTimeout);
                _running[address] = check;
            }
        }

        report(await check);
        lock (_gate)
        {
            if (_running.GetValueOrDefault(address) == check)
                _running.Remove(address);
        }
    });
}
