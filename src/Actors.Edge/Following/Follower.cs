using System.Diagnostics.CodeAnalysis;
using Actors.Edge.Certificates;
using Actors.Edge.Control;
using Actors.Edge.Peers;
using Actors.Edge.Serving;
using Actors.Edge.Settings;
using Actors.HttpCache.Fetching;
using Actors.HttpCache.Storage;
using Actors.Replication;
using Actors.Replication.Operations;
using Microsoft.Extensions.Logging;

namespace Actors.Edge.Following;

/// <summary>Applies the changes of the control group to one edge, in order, and holds the edge's lease.</summary>
/// <remarks>Changes come by broadcast. The edge also asks for them once a second, which fills gaps and renews the lease.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
internal sealed class Follower
{
    private readonly NetworkNode _node;
    private readonly IEdgeDisk _disk;
    private readonly Fetches _fetches;
    private readonly ResponseStore _store;
    private readonly SemaphoreSlim _turn = new(1);
    private readonly Lock _gate = new();
    private (long Revision, DateTimeOffset At) _confirmed;
    private volatile TaskCompletionSource _changed = new();
    private volatile Sites _sites;
    private volatile Standing _standing;
    private long _fence;
    private long _leaseEnd;

    public Follower(NetworkNode node, IEdgeDisk disk, Fetches fetches, ResponseStore store)
    {
        (_node, _disk, _fetches, _store) = (node, disk, fetches, store);
        var stored = disk.Read();
        _sites = new Sites(node.Roster.WasUncounted ? EdgeState.Empty : stored, null, node.Settings, disk);
        (_fence, _confirmed.Revision) = (_sites.State.Revision, stored.Revision);       // if these differ, the first reload writes
        (_leaseEnd, Budgeted) = (node.Time.GetTimestamp(), _sites.Budgeted);
        _standing = _fence > 0 ? Standing.Following : Standing.Joining;
        Log(_sites.Warnings);
    }

    private enum Standing
    {
        /// <summary>The edge takes no changes before it is counted: see <see cref="Peers.Roster"/>.</summary>
        Joining,
        Following,
        Retired,
    }

    /// <summary>The edge has settings, even if they are empty.</summary>
    public bool IsFollowing => _standing is Standing.Following;

    /// <summary>The settings in use. A request reads them once.</summary>
    public Sites Sites => _sites;

    /// <summary>The origins with a budget. They outlast <see cref="ForgetAsync"/>, because open requests may still ask them.</summary>
    public IReadOnlySet<string> Budgeted { get; private set; }

    /// <summary>Another edge must have applied this revision before it answers a request of this edge.</summary>
    public long Fence => Volatile.Read(ref _fence);

    /// <summary>The revision that is applied, and stays so after a restart.</summary>
    public (long Revision, DateTimeOffset At) Confirmed
    {
        get
        {
            lock (_gate)
                return _confirmed;
        }
    }

    /// <summary>The control group has answered the last question.</summary>
    public bool HasControl { get; private set; }

    /// <summary>Why the control group has refused the last question; usually null.</summary>
    public string? ControlRefusal { get; private set; }

    public bool HasLease => _node.Time.GetTimestamp() < Volatile.Read(ref _leaseEnd);

    /// <summary>
    /// Null with a lease. Without one, the edge trusts only copies that it has requested within the time of a lease. It must have requested them after its
    /// lease ended, because earlier copies may have come from other edges.
    /// </summary>
    public long? TrustedFrom => HasLease ? null : Math.Max(Volatile.Read(ref _leaseEnd), _node.Time.GetTimestamp() - LeaseTicks);

    private NetworkSettings Settings => _node.Settings;

    private bool IsCountedNewcomer => _standing is Standing.Joining && _node.Roster.CountsSelf;

    private long LeaseTicks => (long)(Settings.Lease.TotalSeconds * _node.Time.TimestampFrequency);

    public async Task AskControlAsync()
    {
        try
        {
            if (!IsFollowing && !IsCountedNewcomer)
                return;
            await RenewAsync(async after => await _node.Control.NewsAsync(after, Settings.PeerTimeout));
            (HasControl, ControlRefusal) = (true, null);
            if (_sites.State.HasBlanks())
                await FillBlanksAsync(await _node.Control.NewsAsync(0, Settings.PeerTimeout));
        }
        catch (OperationFailedException e)
        {
            (HasControl, ControlRefusal) = (false, e.Outcome is Outcome.Failed ? e.Message : null);
        }
    }

    /// <summary>Gets each change at its commit, in a network that has no broadcast group.</summary>
    public async Task WatchControlAsync()
    {
        var changes = _node.Control.Group.WatchReplicaAsync(prefix: default, after: null, withPositions: true, _node.Jobs.Stopping);
        await foreach (var change in changes)
        {
            if (!change.IsPosition)
                await ApplyAsync(Json.Read<News>(change.Payload.Span));
        }
    }

    /// <summary>Without the control group, asks the nearest edge that reaches it or knows more. Fresh reports come first.</summary>
    public Task AskNeighbourAsync() =>
        !HasControl && _node.Edges.Live
            .Where(edge => edge.Name != Settings.Node && (edge.Report!.HasControl || edge.Report.Revision > Fence))
            .MinBy(edge => (_node.Edges.Rounds.IsWaiting(edge), edge.RoundTrip)) is { } neighbour
            ? RenewAsync(after => _node.Links.NewsAsync(neighbour.Address, after, 2 * Settings.PeerTimeout))
            : Task.CompletedTask;

    /// <summary>Answers <see cref="AskNeighbourAsync"/>. Only a question that is passed on to the control group can renew the asker's lease.</summary>
    /// <param name="asker">Null for a question without a name.</param>
    /// <returns>Null for an edge that this one does not count.</returns>
    public async Task<News?> NewsForAsync(long after, string? asker)
    {
        if (asker is not null && !_node.Roster.Network.Edges.Any(edge => edge.Name == asker))
            return null;
        try
        {
            if (HasControl)
                return await _node.Control.NewsAsync(after, Settings.PeerTimeout);
        }
        catch (OperationFailedException)
        {
            // This edge's own state must do.
        }

        return _sites.State.NewsAfter(after);
    }

    /// <summary>Waits until a revision is applied, at most for <c>peer-timeout</c>.</summary>
    public async Task<bool> ReachAsync(long revision)
    {
        Task? limit = null;
        for (var changed = _changed.Task; _sites.State.Revision < revision; changed = _changed.Task)
        {
            if (await Task.WhenAny(changed, limit ??= Task.Delay(Settings.PeerTimeout, _node.Time)) == limit)
                return false;
        }

        return true;
    }

    /// <param name="mayBeFirst">The news are new enough for an edge that joins.</param>
    public Task ApplyAsync(News news, bool mayBeFirst = false) => InTurnAsync(async () =>
    {
        if (!IsFollowing && !(mayBeFirst && _standing is Standing.Joining))
            return;
        await TakeAsync(news);
        _standing = Standing.Following;
    });

    /// <summary>Drops the settings, also from the disk, and takes no others until <see cref="Resume"/>.</summary>
    public Task ForgetAsync() => InTurnAsync(() =>
    {
        (_standing, HasControl) = (Standing.Retired, false);
        lock (_gate)
            Volatile.Write(ref _leaseEnd, _node.Time.GetTimestamp());
        return UseAsync(new Sites(EdgeState.Empty, _sites, Settings, _disk));
    });

    public void Resume() => _standing = Standing.Joining;

    /// <summary>Reads renewed certificates, and tries again what the edge could not load or store.</summary>
    public Task ReloadAsync() => InTurnAsync(() => UseAsync(new Sites(_sites.State, _sites, Settings, _disk)));

    private async Task TakeAsync(News news)
    {
        var before = _sites.State;
        if (!before.Accepts(news))
            return;
        await Task.Yield();     // leaves the thread that serves the sockets
        var next = new Sites(before.With(news), _sites, Settings, _disk);

        // The fence rises first. A fetch that begins after the purge is stored, so it must not take its response from an edge that is behind.
        Volatile.Write(ref _fence, news.Through);
        var purges = news.After == 0 ? [Site.Everything] : news.Changes.Where(change => change.Revision > before.Revision).SelectMany(next.PurgesOf).Distinct();
        _fetches.Purge([.. purges], staleFrom: null);
        await UseAsync(next);
    }

    private Task FillBlanksAsync(News whole) =>
        InTurnAsync(() => UseAsync(new Sites(_sites.State.FilledFrom(whole), _sites, Settings, _disk)));

    /// <summary>An edge with a failed disk still obeys the change, but does not confirm it.</summary>
    private async Task UseAsync(Sites next)
    {
        var isStored = next.State.Revision == _confirmed.Revision && next.State.LastGood.Count == _sites.State.LastGood.Count
            && ReferenceEquals(next.State.Changes, _sites.State.Changes);
        var isConfirmed = !isStored && await _store.SyncAsync() && await _disk.WriteAsync(next.State);
        Log(next.Warnings.Except(_sites.Warnings));
        lock (_gate)
        {
            Budgeted = next.State.Revision > 0 ? next.Budgeted : Budgeted;
            _sites = next;
            if (isConfirmed)
                _confirmed = (next.State.Revision, _node.Time.GetUtcNow());
        }

        Interlocked.Exchange(ref _changed, new TaskCompletionSource()).SetResult();
    }

    private void Log(IEnumerable<SiteWarning> warnings)
    {
        foreach (var (id, line) in warnings)
            _node.Log.LogWarning("distribution {Distribution}: {Setting}", id, line);
    }

    /// <summary>The lease counts from the question, because the answer has every invalidation that was committed by then.</summary>
    private async Task RenewAsync(Func<long, Task<News?>> ask)
    {
        var wasCounted = IsCountedNewcomer;
        var asked = _node.Time.GetTimestamp();
        if (await ask(_sites.State.Revision) is not { } news)
            return;

        // In a fixed list, a neighbour answers only an edge that it counts.
        await ApplyAsync(news, mayBeFirst: (wasCounted && news.IsLatest) || !Settings.IsOpen);
        lock (_gate)
        {
            if (IsFollowing && news.IsLatest && news.History == _sites.State.History && news.Through <= _sites.State.Revision)
                Volatile.Write(ref _leaseEnd, Math.Max(_leaseEnd, asked + LeaseTicks));
        }
    }

    private async Task InTurnAsync(Func<Task> work)
    {
        await _turn.WaitAsync();
        try
        {
            await work();
        }
        finally
        {
            _turn.Release();
        }
    }
}
