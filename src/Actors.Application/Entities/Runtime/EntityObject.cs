using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Replication.Operations;
using Akka.Event;

namespace Actors.EntityRuntime;

/// <summary>The object of the application's class that serves one entity. It trusts that class as little as is cheap.</summary>
/// <param name="entity">The first object, which has no state yet.</param>
internal sealed class EntityObject(EntityHost host, HostedClass hosted, EntityFactory factory, DurableEntity entity)
{
    private readonly HostedState _state = host.StateOf(hosted);
    private readonly MutationCheck _mutations = new(hosted.Class.State, hosted.Class.Fields, host.Json, host.StateOf(hosted).Comparisons);
    private readonly ReplayCheck? _replays = host.ChecksStates ? new(host.Json, host.StateOf(hosted).Shared) : null;
    private object _committedState = null!;
    private bool _isFresh = true;

    public DurableEntity Entity { get; private set; } = entity;

    /// <summary>As the last recovery has found it. See <see cref="EntityRecovery.HasEvents"/>.</summary>
    public bool HadEvents { get; private set; }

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
        HadEvents = recovery.HasEvents;
        OnCommitted();
        _mutations.Forget();
        Snapshots.OnRecovered(recovery, start);
        return recovery.LastEvent;
    }

    public EntityTurn NewTurn(PendingCommit changes, CallOrigin origin, DateTimeOffset time) => new(Entity, changes, host.Upgrades)
    {
        WallTime = time,
        Context = origin.Context,
        Services = factory.Services,
        Mutations = _mutations,
        Origin = origin,
    };

    public void OnCommitted() => _committedState = Entity.Value;

    /// <inheritdoc cref="SharedObjects.RequireUnchanged"/>
    public void RequireSharedUnchanged() => _state.Shared.RequireUnchanged();

    /// <summary>In tests and in development, shows that the events of a turn lead to the live state. Null when they do.</summary>
    /// <param name="lastEvent">The number of the event before them.</param>
    public Exception? CheckReplay(PendingCommit changes, string persistenceId, long lastEvent)
    {
        if (_replays is null || changes.Events.Count == changes.EarlierEvents || changes.Erases)
            return null;
        lastEvent += changes.EarlierEvents;
        foreach (var (content, tags) in changes.Events.Skip(changes.EarlierEvents))
        {
            var stored = AsStored(persistenceId, ++lastEvent, tags);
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

    /// <summary>Call it before a snapshot is committed. False when a handler has changed the state while it was not compared.</summary>
    /// <param name="lastEvent">The number of the event before the <paramref name="changes"/>.</param>
    public async ValueTask<bool> MatchesEventsAsync(PendingCommit changes, string persistenceId, long lastEvent)
    {
        if (!_mutations.HasGaps)
            return true;
        var journal = await host.Journal.WriterAsync(persistenceId).ConfigureAwait(false);
        var start = await journal.Entities.ReadStartAsync(persistenceId).ConfigureAwait(false);
        using var spare = factory.CreateSpare();
        using var second = factory.CreateSpare();
        var recovery = new EntityRecovery(host, _state, journal, persistenceId, start)
        {
            Entity = spare.Entity,
            Renew = () => second.Entity,
            Replays = null,
        };
        await recovery.RunAsync().ConfigureAwait(false);
        if (recovery.LastEvent != lastEvent)
            return false;       // an earlier instance has committed late
        foreach (var (content, tags) in changes.Events)
        {
            foreach (var change in host.DecodeEvent(AsStored(persistenceId, ++lastEvent, tags), content))
                recovery.Entity.Replay(change);
        }

        _mutations.HasGaps = false;
        if (host.Json.TryEncode(recovery.Entity.Value) is not { } right || host.Json.FindChange(right, Entity.Value) is not { } member)
            return true;
        _state.Comparisons.IsLifted = true;
        const string Line = "a handler of '{0}' has changed State itself, at {1}, which is undone: call Record, and change it in Apply";
        host.Log.Error(Line, persistenceId, member);
        return false;
    }

    /// <summary>False when only the journal knows what the object was before the turn.</summary>
    /// <param name="isRefusal">True when the handler has ended on purpose, and not amid its work.</param>
    public bool TryUndo(EntityTurn turn, bool isRefusal)
    {
        if (turn.HasApplied && Entity.FieldChangedByApply is not null)
            return false;
        Entity.Value = _committedState;
        if (hosted.Class.State.IsImmutable(_committedState))
        {
            _mutations.Forget();
            return true;
        }

        if (!isRefusal || turn.HasApplied)
            return false;

        // The handler may have tried its change on the state itself.
        _state.Comparisons.HasRefused = true;
        return _mutations.IsUnchanged(_committedState);
    }

    /// <summary>Goes back to an earlier state of this entity. False when only a recovery can do that.</summary>
    public bool TryReturnTo(object state)
    {
        if (_replays is not null || Entity.FieldChangedByApply is not null || !hosted.Class.State.IsImmutable(state))
            return false;
        Entity.Value = state;
        OnCommitted();
        _mutations.Forget();
        return true;
    }

    /// <summary>Applies the events of a draft to the recovered state.</summary>
    public void Replay(PendingCommit draft, string persistenceId)
    {
        if (draft.Erases)
            Entity.Reset();
        foreach (var (place, (content, tags)) in draft.Events.Index())
        {
            var stored = AsStored(persistenceId, draft.LastEvent + place + 1, tags);
            if (stored.Number <= draft.Commit.Erasure)
                continue;
            foreach (var change in host.DecodeEvent(stored, content))
                Entity.Replay(change);
            _replays?.Add(() => host.DecodeEvent(stored, content), content.Length);
        }

        OnCommitted();
        _mutations.Forget();
    }

    private static StoredEvent AsStored(string persistenceId, long number, IReadOnlyList<string> tags) =>
        new(persistenceId, number, Place: 0, new EventRecord(Content: default, tags), Marks: []);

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
