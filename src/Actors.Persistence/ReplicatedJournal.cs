using System.Collections.Immutable;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace Actors.Persistence;

/// <summary>The journal plugin <c>akka.persistence.journal.replicated</c>, which <see cref="PersistenceHosting.WithReplicatedPersistence"/> sets up.</summary>
/// <remarks>
/// It stores all events of a request or none, and never rejects a single one: the actor would continue with the next number. If the events were not stored, the actor stops, and its next start finds out what
/// the journal has.
/// </remarks>
public sealed class ReplicatedJournal : AsyncWriteJournal
{
    private readonly PluginData _data;
    private readonly PayloadCodec _codec;
    private readonly PendingChanges _pending = new();

    /// <summary>Akka.Persistence creates it, with the settings of the plugin.</summary>
    public ReplicatedJournal(Config config)
    {
        ArgumentNullException.ThrowIfNull(config);
        (_data, _codec) = PersistenceGroups.Of(Context.System).Open(Self, config);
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
        await foreach (var stored in journal.ReplayAsync(persistenceId, fromSequenceNr, toSequenceNr, max).ConfigureAwait(false))
        {
            var content = await journal.FindBytesAsync(stored.Event.Content).ConfigureAwait(false);
            recoveryCallback(Decode(stored, content ?? throw JournalClient.DeletedDuringRecovery(persistenceId, stored.Number)));
        }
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
        var events = messages.SelectMany(write => (IEnumerable<IPersistentRepresentation>)write.Payload).ToList();
        if (events.Count == 0)
            return null!;       // the request only keeps the order of what the actor has deferred
        var first = events[0];
        if (events.Where((persistent, i) => persistent.PersistenceId != first.PersistenceId || persistent.SequenceNr != first.SequenceNr + i).FirstOrDefault() is { } other)
            throw new ArgumentException($"event {other.SequenceNr} of '{other.PersistenceId}' does not follow event {first.SequenceNr} of '{first.PersistenceId}' in one request, so nothing was stored");
        var encoded = events.ConvertAll(_codec.Encode);
        var id = first.PersistenceId;
        await ChangeAsync(id, journal => journal.WriteAsync(id, first.SequenceNr, encoded)).ConfigureAwait(false);
        return null!;       // no event was rejected
    }

    /// <inheritdoc/>
    protected override Task DeleteMessagesToAsync(string persistenceId, long toSequenceNr, CancellationToken cancellationToken)
        => ChangeAsync(persistenceId, journal => journal.DeleteAsync(persistenceId, toSequenceNr));

    private Task ChangeAsync(string id, Func<JournalClient, Task> change)
    {
        return _pending.TrackAsync(id, RunAsync());

        async Task RunAsync() => await change(await _data.WriterAsync(id).ConfigureAwait(false)).ConfigureAwait(false);
    }

    private IPersistentRepresentation Decode(StoredEvent stored, ReadOnlyMemory<byte> content)
    {
        try
        {
            return _codec.Decode(stored, content);
        }
        catch (Exception e)
        {
            throw PayloadCodec.Unreadable($"event {stored.Number} of '{stored.Id}'", e);
        }
    }
}
