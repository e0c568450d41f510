using System.Collections.Concurrent;
using Actors.Hosting;
using Actors.Replication;
using Akka.Actor;

namespace Actors.Persistence.Failover;

/// <summary>Tells a dead process from a paused one: only the port of a dead one refuses connections.</summary>
/// <param name="matters">True while an address belongs to a run without a verdict.</param>
/// <param name="onRefusal">Called when a port begins to refuse.</param>
internal sealed class PortProbes(NodePlatform platform, Jobs jobs, Func<Address, bool> matters, Action onRefusal)
{
    /// <summary>A dying process may close its port after its connections.</summary>
    private const int Tries = 2;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Limit = TimeSpan.FromMilliseconds(300);

    private readonly ConcurrentDictionary<Address, (TimeSpan Since, TimeSpan Last)?> _probed = [];

    private TimeSpan Now => platform.Clock.Elapsed;

    /// <summary>A refusal counts only while it lasts, because a proxy or firewall may forge one.</summary>
    public TimeSpan? RefusesSince(Address address) =>
        _probed.GetValueOrDefault(address) is var (since, last) && Now - last < Limit ? since : null;

    public void Start(Address address)
    {
        if (matters(address) && _probed.TryAdd(address, null))
            jobs.Start($"probe {address}", stop => ProbeAsync(address, stop));
    }

    private async Task ProbeAsync(Address address, CancellationToken stop)
    {
        for (var tries = 0; tries < Tries && matters(address); await Task.Delay(Interval, stop).ConfigureAwait(false))
        {
            var isRefused = await platform.IsRefusedAsync(address, Limit).ConfigureAwait(false);
            var since = _probed[address]?.Since;
            _probed[address] = isRefused ? (since ?? Now, Now) : null;
            if (!isRefused)
                tries++;
            else if (since is null)
                onRefusal();
        }

        _probed.TryRemove(address, out _);
    }
}
