using System.Diagnostics;
using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Persistence.Projections;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Wire;
using Akka.Configuration;
using Akka.Event;

namespace Actors.Durable;

/// <summary>What a handler has decided. Nothing of it is stored yet.</summary>
/// <param name="Failure">The exception of the handler; usually null.</param>
internal readonly record struct Decision(EntityAnswer Answer, PendingCommit Changes, Exception? Failure);

/// <summary>Keeps the object of one entity in step with the journal. One task uses it at a time.</summary>
internal sealed class StoredEntity(EntityHost host, HostedClass hosted, DurableEntity entity, string id)
{
    private readonly MutationCheck? _mutations = host.ChecksMutations && !hosted.Class.State.IsImmutable ? new(host.Stored.Encode) : null;
    private JournalGroups _groups = null!;
    private object _committedState = null!;
    private string? _writer;
    private long _highest;
    private long _lastEvent;

    /// <summary>The argument is true when the inbox has parcels.</summary>
    public event Action<bool>? Loaded;

    public event Action<EntityCommit>? Committed;

    public EntityHost Host => host;

    public HostedClass Hosted => hosted;

    /// <summary>Such as <c>Cart 'ann'</c>.</summary>
    public string Name { get; } = EntityType.NameOf(hosted.Class.Type.Name, id);

    public SnapshotPolicy Snapshots { get; } = new(host, entity);

    /// <summary>That of the handler which runs, or has run last.</summary>
    public CallOrigin? Origin { get; private set; }

    /// <summary>False while the object may differ from the journal. The next three properties need a load.</summary>
    public bool IsLoaded { get; private set; }

    public EntityAddress Address { get; private set; } = EntityAddress.None;

    public EntityJournal Journal { get; private set; } = null!;

    public EntityHead Head { get; private set; } = EntityHead.None;

    /// <exception cref="OperationFailedException">The journal does not answer. Any other exception is of the data or the class.</exception>
    public async Task LoadAsync()
    {
        await host.Recoveries.WaitAsync().ConfigureAwait(false);
        try
        {
            await RecoverAsync().ConfigureAwait(false);
        }
        finally
        {
            host.Recoveries.Release();
        }
    }

    /// <summary>False when an earlier instance has committed late. The entity must then be loaded again.</summary>
    public bool Confirm(long version)
    {
        IsLoaded &= version == Head.Version;
        return IsLoaded;
    }

    /// <summary>Runs a handler. A decision with changes must be committed next.</summary>
    /// <param name="span">The span of the handler; usually null.</param>
    /// <param name="hasCaller">False drops the reply, so that it cannot fail a message.</param>
    public async ValueTask<Decision> DecideAsync(object message, CallOrigin origin, DateTimeOffset time, Activity? span, bool hasCaller)
    {
        var changes = NewCommit(span);
        Origin = origin;
        try
        {
            var turn = new EntityTurn(entity, changes) { WallTime = time, Mutations = _mutations, Origin = origin };
            var reply = await turn.RunAsync(message).ConfigureAwait(false);
            var answer = new EntityAnswer { Kind = AnswerKind.Replied, Payload = host.Messages.Write(hasCaller ? reply : null) };
            return new Decision(answer, changes, Failure: null);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            changes.Clear();
            Undo();
            if (e is CommandRejectedException or OperationFailedException { Outcome: Outcome.Failed })
                return new Decision(EntityAnswer.Of(AnswerKind.Refused, PortableReplies.MessageOf(e)), changes, e);
            if (hasCaller || !TransientFailures.Include(e))
                host.Log.Error(e, "{0} has failed in its handler of {1}, and stores nothing of it", Name, message.GetType().Name);
            return new Decision(EntityAnswer.Of(AnswerKind.Threw, EntityFailure.OfHandler(e).Reason), changes, e);
        }
    }

    // Akka's replay filter drops the events of a writer that returns after another one.
    public PendingCommit NewCommit(Activity? span)
    {
        _writer = span is { Recorded: true } ? null : _writer ?? Guid.NewGuid().ToString();
        return new PendingCommit(host, _groups, Address, _writer ?? span!.Id!);
    }

    /// <summary>False when the commit is fenced, and nothing is stored.</summary>
    /// <param name="repeatedAt">The time of the call, if the commit has the receipt of a repetition.</param>
    /// <exception cref="OperationFailedException">Nothing was stored, or with the outcome Unknown, perhaps all.</exception>
    public async Task<bool> TryCommitAsync(PendingCommit changes, long repeatedAt = 0)
    {
        var hasState = IsLoaded;
        IsLoaded = false;
        await host.Journal.WriterAsync(Address.PersistenceId).ConfigureAwait(false);
        await Journal.RequireLevelAsync().ConfigureAwait(false);

        var commit = changes.Commit;
        var last = _lastEvent + changes.Events.Count;
        commit.PersistenceId = Address.Key;
        commit.Head = new EntityHead(Head.Version, Math.Max(Head.RepeatedUpTo, repeatedAt), hosted.Name, id);
        commit.Highest = _highest;
        commit.FirstEvent = _lastEvent + 1;
        commit.Events = await EncodeEventsAsync(changes).ConfigureAwait(false);
        if (hasState)
            commit.Snapshot = await Snapshots.OnCommitAsync(Journal.Events, changes.Events.Count, last).ConfigureAwait(false);

        var (result, version) = await Journal.CommitAsync(Address.PersistenceId, commit).ConfigureAwait(false);
        if (result is CommitResult.OutboxFull)
            throw new OperationFailedException(Outcome.Overloaded, $"{EntityOutbox.Limit} of its messages wait for one entity: try later");
        if (result is not CommitResult.Stored)
            return false;

        Head = commit.Head with { Version = version };
        _highest = changes.Events.Count > 0 ? last : _highest;
        _lastEvent = last;
        _committedState = entity.Value;
        IsLoaded = hasState;
        Committed?.Invoke(commit);
        return true;
    }

    private async ValueTask<ReadOnlyMemory<byte>> EncodeEventsAsync(PendingCommit changes)
    {
        if (changes.Events.Count == 0)
            return default;
        var events = new ByteWriter();
        await Journal.Events.AddEventsAsync(events, changes.Events).ConfigureAwait(false);
        return events.Memory;
    }

    // Only the journal knows what a mutable state was.
    private void Undo()
    {
        entity.Value = _committedState;
        IsLoaded &= hosted.Class.State.IsImmutable;
    }

    private async Task RecoverAsync()
    {
        var persistenceId = hosted.PersistenceIdOf(id);
        var journal = await host.Journal.ReaderAsync(persistenceId).ConfigureAwait(false)
            ?? await host.Journal.WriterAsync(persistenceId).ConfigureAwait(false);
        _groups = host.Journal.Known!;
        Address = hosted.AddressOf(id, _groups);
        Journal = journal.Entities;

        var start = await Journal.ReadStartAsync(persistenceId).ConfigureAwait(false);
        if (start.Head.Version > 0 && start.Head.Type != hosted.Name)
            throw new ConfigurationException($"'{persistenceId}' belongs to the entity '{start.Head.Type}': change [PersistenceId]");
        var recovery = new EntityRecovery(host, entity, journal, persistenceId, start);
        await recovery.RunAsync().ConfigureAwait(false);

        Head = start.Head;
        _highest = start.Highest;
        _lastEvent = recovery.LastEvent;
        _committedState = entity.Value;
        _writer = null;
        IsLoaded = true;
        Snapshots.OnRecovered(recovery, start);
        Loaded?.Invoke(start.HasInbox);
    }
}
