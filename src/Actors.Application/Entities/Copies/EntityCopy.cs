using System.Diagnostics;
using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Persistence.TransactionStore;
using Actors.Replication;

namespace Actors.EntityRuntime;

/// <summary>One entity as of an entry of the journal's log. It answers until the next entry that may change it, and never writes.</summary>
/// <param name="hash">That of the persistence id.</param>
/// <param name="changedAt">The entity's mark from before the load.</param>
internal sealed class EntityCopy(EntityHost host, HostedClass hosted, EntityFactory factory, MemberLease lease, ulong hash, long changedAt)
    : IDisposable
{
    /// <summary>A larger state is only at its owner.</summary>
    private const int MaxJsonBytes = 64 << 10;

    /// <summary>The objects of a state take about so much more than its JSON. The copy keeps that too.</summary>
    private const int BytesPerJsonByte = 5, OwnBytes = 2 << 10;

    private readonly Lock _lock = new();
    private EntityObject? _entity;
    private PendingCommit _noChanges = null!;
    private bool _hasEnded;

    public int Bytes { get; private set; } = OwnBytes;

    /// <summary>The sweep clears it.</summary>
    public bool WasUsed { get; set; } = true;

    public bool IsOutdated => lease.ChangedAt(hash) != changedAt;

    /// <summary>After a failure, the copy answers nothing.</summary>
    public async Task LoadAsync(JournalGroups groups, EntityAddress address)
    {
        var journal = await groups.ReaderAsync(address.PersistenceId).ConfigureAwait(false);
        var start = await journal.Entities.ReadStartAsync(address.PersistenceId, new TermKey(hosted.Name, Shard: "")).ConfigureAwait(false);
        if (start.Leftovers is { Intent: not null })
            return;
        hosted.RequireOwnerOf(address.PersistenceId, start);
        var entity = new EntityObject(host, hosted, factory, factory.Renew().Entity);
        await entity.RecoverAsync(journal, address.PersistenceId, start).ConfigureAwait(false);
        if (host.Json.TryEncode(entity.Entity.Value) is not { Length: <= MaxJsonBytes } json)
            return;
        lock (_lock)
        {
            Bytes = OwnBytes + (BytesPerJsonByte * json.Length);
            _noChanges = new PendingCommit(host, groups, address, writer: "") { LastEvent = 0, EarlierErasure = 0 };
            _entity = _hasEnded ? null : entity;
        }
    }

    /// <summary>False when the owner must answer. So it does after any refusal or exception.</summary>
    public bool TryAnswer(object request, out ReadOnlyMemory<byte> reply)
    {
        reply = default;
        if (!lease.Holds() || IsOutdated || !_lock.TryEnter())
            return false;
        WasUsed |= _entity is not null;
        try
        {
            return _entity is { } entity && TryRun(entity, request, out reply);
        }
        finally
        {
            _lock.Exit();
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _hasEnded = true;
            _entity = null;
        }

        factory.Dispose();
    }

    private bool TryRun(EntityObject entity, object request, out ReadOnlyMemory<byte> reply)
    {
        var caller = Activity.Current;
        var meter = new TurnMeter(hosted.Name, request, caller is { Recorded: true } ? new StoredTrace(caller.Context) : default);
        var turn = entity.NewTurn(_noChanges, CallerContext.Current, DateTimeOffset.UtcNow, origin: null);
        reply = default;
        _entity = null;
        try
        {
            var run = turn.RunAsync(request);
            if (!run.IsCompleted)
                return false;
            reply = host.Messages.Write(run.GetAwaiter().GetResult());
            entity.RequireSharedUnchanged();
            _entity = entity;
            meter.End(AnswerKind.Replied);
            return true;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            _entity = entity.TryUndo(turn, isRefusal: e is CommandRejectedException) ? entity : null;
            return false;
        }
        finally
        {
            if (meter.Span is { IsStopped: false } span)
                span.Stop();
        }
    }
}
