using Actors.Replication.Operations;
using Akka.Persistence;

namespace Actors.Persistence;

/// <summary>Finds the groups that hold the data of one plugin id.</summary>
/// <remarks>
/// An id without the setting <c>group</c> has its own groups, unless the first journal says that all ids share it. That journal stores the
/// answer when it is founded. Until then the id has no data, and a read founds nothing, so that a backup can still be restored.
/// </remarks>
internal sealed class PluginData
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a health check waits for the groups. An election takes less.</summary>
    private static readonly TimeSpan HealthLimit = TimeSpan.FromSeconds(3);

    private readonly JournalGroups _first;
    private readonly Lazy<JournalGroups>? _own;
    private readonly Func<JournalGroups, Task>? _guard;
    private volatile JournalGroups? _known;

    /// <summary>The data of an id that has the same groups in every journal.</summary>
    public PluginData(JournalGroups groups) => (_first, _known, Settled) = (groups, groups, Task.FromResult(groups));

    /// <param name="first">The groups of the default plugins.</param>
    /// <param name="own">Starts the id's own groups on this node.</param>
    /// <param name="guard">Gets those groups before their first use; usually null.</param>
    /// <param name="awaitsRestore">True while the cluster may wait for <c>actors.restore-from</c>.</param>
    /// <param name="end">Cancelled when the node stops.</param>
    public PluginData(
        JournalGroups first, Func<JournalGroups> own, Func<JournalGroups, Task>? guard, Func<bool> awaitsRestore, CancellationToken end)
    {
        _guard = guard;
        (_first, _own) = (first, new Lazy<JournalGroups>(own));
        Settled = SettleAsync(awaitsRestore, end);
    }

    /// <summary>An event adapter need not be thread-safe, because Akka's journals call it from one actor.</summary>
    public Lock Adapting { get; } = new();

    /// <summary>The groups, if this node knows them already.</summary>
    public JournalGroups? Known => _known;

    /// <summary>Ends when the groups are known.</summary>
    public Task<JournalGroups> Settled { get; }

    /// <summary>True when the id has turned out to have no groups of its own.</summary>
    public bool IsShared => _own is not null && _known == _first;

    /// <summary>The groups; null while nothing is stored, and it is still open whether the id will share.</summary>
    public async ValueTask<JournalGroups?> FindAsync()
    {
        if (_known is { } known)
            return known;
        var layout = await _first.LayoutAsync().ConfigureAwait(false);
        if (_guard is not null && layout is not { IsFounded: true, IsSeparate: false })
            await _guard(_own!.Value).ConfigureAwait(false);
        if (layout.IsFounded)
            return _known ??= layout.IsSeparate ? _own!.Value : _first;
        if (await IsRestoredAsync(_own!.Value).ConfigureAwait(false))
            return _known ??= _own.Value;
        return null;

        static async Task<bool> IsRestoredAsync(JournalGroups own) => (await own.LayoutAsync().ConfigureAwait(false)).IsFounded;
    }

    /// <summary>The client for reads of a persistence id; null when nothing is stored.</summary>
    public async ValueTask<JournalClient?> ReaderAsync(string id)
        => await FindAsync().ConfigureAwait(false) is { } groups ? await groups.ReaderAsync(id).ConfigureAwait(false) : null;

    public async ValueTask<JournalClient> WriterAsync(string id)
    {
        await _first.FoundAsync().ConfigureAwait(false);
        var groups = await FindAsync().ConfigureAwait(false) ?? await Settled.ConfigureAwait(false);
        return await groups.WriterAsync(id).ConfigureAwait(false);
    }

    /// <summary>Healthy when the groups take writes.</summary>
    public async Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellation)
    {
        try
        {
            var groups = Settled.IsCompleted ? await Settled.ConfigureAwait(false) : _first;
            await groups.ProbeAsync(HealthLimit).WaitAsync(cancellation).ConfigureAwait(false);
            return new PersistenceHealthCheckResult(PersistenceHealthStatus.Healthy);
        }
        catch (Exception e) when (!cancellation.IsCancellationRequested)
        {
            return new PersistenceHealthCheckResult(PersistenceHealthStatus.Unhealthy, e.Message, e);
        }
    }

    /// <summary>Asks until the groups are known, also when this node never uses the id. The other nodes need its replicas.</summary>
    private async Task<JournalGroups> SettleAsync(Func<bool> awaitsRestore, CancellationToken end)
    {
        for (; ; await Task.Delay(Pause, end).ConfigureAwait(false))
        {
            try
            {
                // The restore needs the own groups, and the first journal answers only after it.
                if (awaitsRestore())
                    _ = _own!.Value;
                if (await FindAsync().ConfigureAwait(false) is { } groups)
                    return groups;
            }
            catch (OperationFailedException)
            {
                // The group is away.
            }
        }
    }
}
