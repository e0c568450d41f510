using System.Collections.Immutable;
using Actors.Hosting;
using Actors.Hosting.NamedTypes;
using Actors.Replication;
using Actors.Replication.Operations;
using Akka.Actor;
using Akka.Configuration;
using Akka.Pattern;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace Actors.Persistence;

/// <summary>The journal plugin <c>akka.persistence.journal.replicated</c>.</summary>
/// <remarks>
/// It stores all events of a request or none, and never rejects a single one: the actor would continue with the next number. If the events were not stored, the actor stops, and its next start finds out what
/// the journal has.
/// </remarks>
public sealed class ReplicatedJournal : AsyncWriteJournal
{
    private readonly PluginData _data;
    private readonly PayloadCodec _codec;
    private readonly Upgrades _upgrades;
    private readonly PendingChanges _pending = new();
    private readonly WriteReplies _replies = new(Context.Self);
    private readonly Func<EncodedWrite, Task> _write;

    /// <summary>For writes. Null unless the settings let a circuit breaker act before the journal's own time-out.</summary>
    private readonly CircuitBreaker? _breaker;

    /// <summary>False when the settings ask for something that only Akka's own way of a recovery has.</summary>
    private readonly bool _recoversDirectly;

    /// <summary>Snapshots may be all that is left of a journal in memory.</summary>
    private readonly bool _continuesSnapshots;

    private readonly IgnoredSnapshots? _ignoredSnapshots = IgnoredSnapshots.In(Context.System);

    /// <summary>Akka.Persistence creates it, with the settings of the plugin.</summary>
    public ReplicatedJournal(Config config)
    {
        ArgumentNullException.ThrowIfNull(config);
        var parts = HostParts.Of(Context.System);
        _data = parts.Journals.DataOf(Self.Path.Name);      // Akka names this actor by the id of the plugin
        _codec = parts.Codecs.OfPlugin(Self.Path.Name, config);
        _upgrades = parts.Upgrades;
        _continuesSnapshots = parts.Plan.Find<JournalFeature>()?.Plugins.MayHaveOrphanedSnapshots(Context.System.Settings.Config) is true;
        _write = StartWrite;
        var maxFailures = config.GetInt("circuit-breaker.max-failures");
        var callTimeout = config.GetTimeSpan("circuit-breaker.call-timeout");
        if (maxFailures < int.MaxValue || callTimeout < config.GetTimeSpan("timeout"))
            _breaker = new(Context.System.Scheduler, maxFailures, callTimeout, config.GetTimeSpan("circuit-breaker.reset-timeout"));
        _recoversDirectly = _breaker is null && !CanPublish && config.GetString("replay-filter.mode") == "off";
        EncodingQueue.Install(Context, message => message is WriteMessages request ? AdaptAndEncode(request) : message);
    }

    /// <summary>Healthy while each group of the journal commits a command.</summary>
    public override Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default)
        => _data.CheckHealthAsync(cancellationToken);

    /// <inheritdoc/>
    public override async Task ReplayMessagesAsync(IActorContext context, string persistenceId, long fromSequenceNr, long toSequenceNr, long max, Action<IPersistentRepresentation> recoveryCallback)
    {
        ArgumentNullException.ThrowIfNull(recoveryCallback);
        if (await _data.ReaderAsync(persistenceId).ConfigureAwait(false) is not { } journal)
            return;
        await RequireWholeRecoveryAsync(journal, persistenceId, fromSequenceNr, max).ConfigureAwait(false);
        await foreach (var stored in journal.ReplayAsync(persistenceId, fromSequenceNr, toSequenceNr, max).ConfigureAwait(false))
            recoveryCallback(await DecodeAsync(journal, stored).ConfigureAwait(false));
    }

    /// <inheritdoc/>
    public override async Task<long> ReadHighestSequenceNrAsync(string persistenceId, long fromSequenceNr, CancellationToken cancellationToken)
    {
        await _pending.EndedAsync(persistenceId).ConfigureAwait(false);
        var journal = await _data.ReaderAsync(persistenceId).ConfigureAwait(false);
        return journal is null ? 0 : await journal.HighestAsync(persistenceId).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    protected override async Task<IImmutableList<Exception>> WriteMessagesAsync(IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken)
    {
        await WriteAsync(Encode(messages)).ConfigureAwait(false);
        return null!;       // no event was rejected
    }

    /// <inheritdoc/>
    protected override Task DeleteMessagesToAsync(string persistenceId, long toSequenceNr, CancellationToken cancellationToken)
        => ChangeAsync(persistenceId, journal => journal.DeleteAsync(persistenceId, toSequenceNr));

    /// <summary>Answers writes and recoveries directly. Akka's way costs a timer, several tasks, and a second actor or read.</summary>
    /// <remarks>Akka would also reject an event whose adapter fails, and the actor would continue after a gap in its numbers.</remarks>
    protected override bool AroundReceive(Receive receive, object message)
    {
        if (message is ReplayMessages replay && !_upgrades.IsEmpty)
        {
            var actor = new UpgradingRef(replay.PersistentActor, _upgrades);
            message = new ReplayMessages(replay.FromSequenceNr, replay.ToSequenceNr, replay.Max, replay.PersistenceId, actor);
        }

        switch (message)
        {
            case EncodedWrite write: Serve(write); return true;
            case WriteMessages request: Serve(AdaptAndEncode(request)); return true;      // it came before the constructor
            case ReplayMessages request when _recoversDirectly: _ = RecoverAsync(request); return true;
            default: return base.AroundReceive(receive, message);
        }
    }

    private void Serve(EncodedWrite write) => _ = _replies.SendAsync(write.Request, PersistTrace.RunAsync(write.Request, _write, write));

    private async Task RecoverAsync(ReplayMessages request)
    {
        try
        {
            request.PersistentActor.Tell(new RecoverySuccess(await SendEventsAsync(request).ConfigureAwait(false)), ActorRefs.NoSender);
        }
        catch (Exception e)
        {
            request.PersistentActor.Tell(new ReplayMessagesFailure(e), ActorRefs.NoSender);
        }
    }

    /// <returns>The highest number of the id.</returns>
    private async Task<long> SendEventsAsync(ReplayMessages request)
    {
        var id = request.PersistenceId;
        await _pending.EndedAsync(id).ConfigureAwait(false);
        if (await _data.ReaderAsync(id).ConfigureAwait(false) is not { } journal)
            return 0;
        await RequireWholeRecoveryAsync(journal, id, request.FromSequenceNr, request.Max).ConfigureAwait(false);
        var recovery = await journal.RecoverAsync(id, request.FromSequenceNr, request.ToSequenceNr, request.Max).ConfigureAwait(false);
        await foreach (var stored in recovery.Events.ConfigureAwait(false))
        {
            foreach (var adapted in AdaptFromJournal(await DecodeAsync(journal, stored).ConfigureAwait(false)))
                request.PersistentActor.Tell(new ReplayedMessage(adapted), ActorRefs.NoSender);
        }

        return recovery.Highest;
    }

    // A copy reads in pages, and an actor with a snapshot begins after it.
    private Task RequireWholeRecoveryAsync(JournalClient journal, string id, long from, long max) =>
        from <= 1 && max == long.MaxValue && _ignoredSnapshots is not null
            ? _ignoredSnapshots.RequireWholeHistoryAsync(journal, id)
            : Task.CompletedTask;

    private EncodedWrite AdaptAndEncode(WriteMessages request)
    {
        try
        {
            if (!_upgrades.IsEmpty && request.ActorInstanceId != PluginClient.CopyInstance)
                RequireNewestTypes(request);
            List<AtomicWrite> adapted;
            lock (_data.Adapting)
                adapted = [.. PreparePersistentBatch(request.Messages)];
            if (request.ActorInstanceId == PluginClient.CopyInstance)
                adapted = [.. adapted.Zip(request.Messages.OfType<AtomicWrite>(), WithTimesOf)];
            return new EncodedWrite(request, Encode(adapted), Failure: null);
        }
        catch (Exception e)
        {
            return new EncodedWrite(request, Batch: default, e);
        }
    }

    /// <summary>The callback of <c>Persist</c> would get the old event, and a recovery the new one. So the states could differ.</summary>
    private void RequireNewestTypes(WriteMessages request)
    {
        var events = request.Messages.OfType<AtomicWrite>().SelectMany(write => (IEnumerable<IPersistentRepresentation>)write.Payload);
        var types = events.Select(each => (each.Payload is Tagged tagged ? tagged.Payload : each.Payload).GetType());
        if (types.FirstOrDefault(_upgrades.Replaces) is { } old)
            throw new ArgumentException($"{old.Name} has an upgrade, and is not stored: persist {_upgrades.ChainFrom(old).Last().Name}");
    }

    private Task StartWrite(EncodedWrite write)
    {
        if (write.Failure is not null)
            return Task.FromException(write.Failure);
        return _breaker is null ? WriteAsync(write.Batch) : WriteWithBreakerAsync(_breaker, write.Batch);
    }

    private async Task WriteWithBreakerAsync(CircuitBreaker breaker, EncodedBatch batch) =>
        await breaker.WithCircuitBreaker(_ => WriteAsync(batch)).ConfigureAwait(false);

    /// <summary>Akka drops the time of an event before it adapts it. A copy must keep it.</summary>
    private static AtomicWrite WithTimesOf(AtomicWrite adapted, AtomicWrite original) => new(
        ((IEnumerable<IPersistentRepresentation>)adapted.Payload)
        .Zip((IEnumerable<IPersistentRepresentation>)original.Payload, (each, source) => each.WithTimestamp(source.Timestamp))
        .ToImmutableList());

    private EncodedBatch Encode(IEnumerable<AtomicWrite> messages)
    {
        var (id, first, encoded) = ("", 0L, new List<(ReadOnlyMemory<byte>, IReadOnlyList<string>)>(1));
        foreach (var write in messages)
        {
            var events = (IReadOnlyList<IPersistentRepresentation>)write.Payload;
            for (var i = 0; i < events.Count; i++)
            {
                var next = events[i];
                (id, first) = encoded.Count == 0 ? (next.PersistenceId, next.SequenceNr) : (id, first);
                encoded.Add(next.PersistenceId == id && next.SequenceNr == first + encoded.Count
                    ? _codec.Encode(next)
                    : throw new ArgumentException($"event {next.SequenceNr} of '{next.PersistenceId}' does not follow event {first} "
                        + $"of '{id}' in one request, so nothing was stored"));
            }
        }

        return new EncodedBatch(id, first, encoded);
    }

    private async Task WriteAsync(EncodedBatch batch)
    {
        var (id, first, encoded) = batch;

        // A request without events only keeps the order of what the actor has deferred.
        if (encoded.Count > 0)
            await ChangeAsync(id, Write).ConfigureAwait(false);

        Task Write(JournalClient journal) =>
            _continuesSnapshots && first > 1 ? WriteAfterSnapshotAsync(journal) : journal.WriteAsync(id, first, encoded);

        // The journal refuses a gap. But the first event of an id may follow a snapshot whose events it never had.
        async Task WriteAfterSnapshotAsync(JournalClient journal)
        {
            try
            {
                await journal.WriteAsync(id, first, encoded).ConfigureAwait(false);
            }
            catch (OperationFailedException e) when (e.Outcome is Outcome.Failed)
            {
                if (await journal.HighestAsync(id).ConfigureAwait(false) > 0)
                    throw;
                await journal.SkipAsync(id, first - 1).ConfigureAwait(false);
                await journal.WriteAsync(id, first, encoded).ConfigureAwait(false);
            }
        }
    }

    private Task ChangeAsync(string id, Func<JournalClient, Task> change)
    {
        return _pending.TrackAsync(id, RunAsync());

        async Task RunAsync() => await change(await _data.WriterAsync(id).ConfigureAwait(false)).ConfigureAwait(false);
    }

    private async ValueTask<IPersistentRepresentation> DecodeAsync(JournalClient journal, StoredEvent stored)
    {
        var content = await journal.FindBytesAsync(stored.Event.Content).ConfigureAwait(false)
            ?? throw JournalClient.DeletedDuringRecovery(stored.Id, stored.Number);
        try
        {
            return _codec.Decode(stored, content);
        }
        catch (Exception e)
        {
            throw PayloadCodec.Unreadable($"event {stored.Number} of '{stored.Id}'", e);
        }
    }

    /// <summary>The bytes and the tags of consecutive events of one id.</summary>
    private readonly record struct EncodedBatch(string Id, long First, List<(ReadOnlyMemory<byte>, IReadOnlyList<string>)> Events);

    private sealed record EncodedWrite(WriteMessages Request, EncodedBatch Batch, Exception? Failure);
}
