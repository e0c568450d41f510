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
    private readonly JournalGroups _groups;
    private readonly PayloadCodec _codec;

    /// <summary>Akka.Persistence creates it, with the settings of the plugin.</summary>
    public ReplicatedJournal(Config config)
    {
        ArgumentNullException.ThrowIfNull(config);
        _groups = PersistenceGroups.Of(Context.System).JournalFor(config);
        _codec = new PayloadCodec((ExtendedActorSystem)Context.System, config.GetString("serializer"));
    }

    /// <inheritdoc/>
    public override async Task ReplayMessagesAsync(IActorContext context, string persistenceId, long fromSequenceNr, long toSequenceNr, long max, Action<IPersistentRepresentation> recoveryCallback)
    {
        ArgumentNullException.ThrowIfNull(recoveryCallback);
        var journal = await _groups.ReaderAsync(persistenceId).ConfigureAwait(false);
        await foreach (var stored in journal.ReplayAsync(persistenceId, fromSequenceNr, toSequenceNr, max).ConfigureAwait(false))
            recoveryCallback(_codec.Decode(stored, await journal.BytesOfAsync(stored.Event.Content).ConfigureAwait(false)));
    }

    /// <inheritdoc/>
    public override async Task<long> ReadHighestSequenceNrAsync(string persistenceId, long fromSequenceNr, CancellationToken cancellationToken)
    {
        var journal = await _groups.ReaderAsync(persistenceId).ConfigureAwait(false);
        return await journal.HighestAsync(persistenceId).ConfigureAwait(false);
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
        var journal = await _groups.WriterAsync(first.PersistenceId).ConfigureAwait(false);
        await journal.WriteAsync(first.PersistenceId, first.SequenceNr, encoded).ConfigureAwait(false);
        return null!;       // no event was rejected
    }

    /// <inheritdoc/>
    protected override async Task DeleteMessagesToAsync(string persistenceId, long toSequenceNr, CancellationToken cancellationToken)
    {
        var journal = await _groups.WriterAsync(persistenceId).ConfigureAwait(false);
        await journal.DeleteAsync(persistenceId, toSequenceNr).ConfigureAwait(false);
    }
}
