using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Replication.Operations;

namespace Actors.EntityRuntime;

/// <summary>The object of the application's class that serves one entity. It trusts that class as little as is cheap.</summary>
/// <param name="entity">The first object, which has no state yet.</param>
internal sealed class EntityObject(EntityHost host, HostedClass hosted, EntityFactory factory, DurableEntity entity)
{
    /// <summary>A larger state is read from the journal after each refusal.</summary>
    private const int MaxBytesOfCheapUndo = 64 << 10;

    private readonly HostedState _state = host.StateOf(hosted);
    private readonly MutationCheck? _mutations = host.ChecksStates ? new(hosted.Class.State, host.Json) : null;
    private readonly ReplayCheck? _replays = host.ChecksStates ? new(host.Json, host.StateOf(hosted).Shared) : null;
    private object _committedState = null!;
    private MutationCheck? _sinceCommit;
    private bool _isCommitNoted;
    private bool _isFresh = true;

    public DurableEntity Entity { get; private set; } = entity;

    public SnapshotPolicy Snapshots => field ??= new SnapshotPolicy(host, _state, _replays);

    /// <summary>Returns the number of the last event in the state.</summary>
    public async Task<long> RecoverAsync(JournalClient journal, string persistenceId, EntityStart start)
    {
        _state.WatchInitial(factory);
        _state.Shared.RequireUnchanged();
        var recovery = new EntityRecovery(host, _state, journal, persistenceId, start)
        {
            Entity = _isFresh ? Entity : Renew(),
            Renew = Renew,
            Replays = _replays,
        };
        _isFresh = false;
        await recovery.RunAsync().ConfigureAwait(false);
        _state.Shared.RequireUnchanged();

        Entity = recovery.Entity;
        OnCommitted();
        Snapshots.OnRecovered(recovery, start);
        return recovery.LastEvent;
    }

    public EntityTurn NewTurn(PendingCommit changes, CallOrigin origin, DateTimeOffset time)
    {
        if (_state.HasRefused && !_isCommitNoted)
        {
            _sinceCommit ??= new MutationCheck(hosted.Class.State, host.Json, MaxBytesOfCheapUndo);
            _sinceCommit.Note(_committedState);
            _isCommitNoted = true;
        }

        return new EntityTurn(Entity, changes, host.Upgrades)
        {
            WallTime = time,
            Context = origin.Context,
            Services = factory.Services,
            Mutations = _mutations,
            Origin = origin,
        };
    }

    public void OnCommitted()
    {
        _committedState = Entity.Value;
        _isCommitNoted = false;
    }

    /// <inheritdoc cref="SharedObjects.RequireUnchanged"/>
    public void RequireSharedUnchanged() => _state.Shared.RequireUnchanged();

    /// <summary>In tests and in development, shows that the events of a turn lead to the live state. Null when they do.</summary>
    /// <param name="lastEvent">The number of the event before them.</param>
    public Exception? CheckReplay(PendingCommit changes, string persistenceId, long lastEvent)
    {
        if (_replays is null || changes.Events.Count == 0 || changes.Erases)
            return null;
        foreach (var (content, tags) in changes.Events)
        {
            var stored = new StoredEvent(persistenceId, ++lastEvent, Place: 0, new EventRecord(Content: default, tags), Marks: []);
            _replays.Add(() => host.DecodeEvent(stored, content), content.Length);
        }

        using var fresh = _replays.TakeTurn() ? TryCreateSpare() : null;
        try
        {
            if (fresh is not null)
                _replays.RequireSameState(Entity, fresh.Entity);
            return null;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return e;
        }
    }

    /// <summary>False when only the journal knows what the object was before the turn.</summary>
    /// <param name="isRefusal">True when the handler has ended on purpose, and not amid its work.</param>
    public bool TryUndo(EntityTurn turn, bool isRefusal)
    {
        if (turn.HasApplied && Entity.FieldChangedByApply is not null)
            return false;
        Entity.Value = _committedState;
        if (hosted.Class.State.IsImmutable(_committedState))
            return true;
        if (!isRefusal || turn.HasApplied)
            return false;

        // The handler may have tried its change on the state itself.
        _state.HasRefused = true;
        return _isCommitNoted && !_sinceCommit!.MayHaveChanged(_committedState);
    }

    private DurableEntity Renew()
    {
        try
        {
            return factory.Renew().Entity;
        }
        catch (Exception e) when (e is not (OperationFailedException or OutOfMemoryException))
        {
            throw new ConstructorFailedException(e);
        }
    }

    // A service of the constructor may be away. That says nothing about the state.
    private ScopedEntity? TryCreateSpare()
    {
        try
        {
            return factory.CreateSpare();
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null;
        }
    }
}
