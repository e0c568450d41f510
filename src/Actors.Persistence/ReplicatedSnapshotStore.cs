using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Snapshot;

namespace Actors.Persistence;

/// <summary>The snapshot store <c>akka.persistence.snapshot-store.replicated</c>, which <see cref="PersistenceHosting.WithReplicatedPersistence"/> sets up. It uses the same groups as the journal.</summary>
public sealed class ReplicatedSnapshotStore : SnapshotStore
{
    private readonly JournalGroups _groups;
    private readonly PayloadCodec _codec;

    /// <summary>Akka.Persistence creates it, with the settings of the plugin.</summary>
    public ReplicatedSnapshotStore(Config config)
    {
        ArgumentNullException.ThrowIfNull(config);
        _groups = PersistenceGroups.Of(Context.System).JournalFor(config);
        _codec = new PayloadCodec((ExtendedActorSystem)Context.System, config.GetString("serializer"));
    }

    /// <inheritdoc/>
    protected override async Task<SelectedSnapshot> LoadAsync(string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken)
    {
        var journal = await _groups.ReaderAsync(persistenceId).ConfigureAwait(false);
        if (await journal.LoadSnapshotAsync(persistenceId, RangeOf(criteria)).ConfigureAwait(false) is not { } stored)
            return null!;       // there is none
        var content = await journal.BytesOfAsync(stored.Content).ConfigureAwait(false);
        return new SelectedSnapshot(new SnapshotMetadata(persistenceId, stored.Number, stored.Time), _codec.Decode(content));
    }

    /// <inheritdoc/>
    protected override async Task SaveAsync(SnapshotMetadata metadata, object snapshot, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(metadata);
        var content = _codec.Encode(snapshot);
        var journal = await _groups.WriterAsync(metadata.PersistenceId).ConfigureAwait(false);
        await journal.SaveSnapshotAsync(metadata.PersistenceId, metadata.SequenceNr, metadata.Timestamp, content).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    protected override Task DeleteAsync(SnapshotMetadata metadata, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(metadata);
        var newest = metadata.Timestamp == DateTime.MinValue ? DateTime.MaxValue : metadata.Timestamp;
        return DeleteRangeAsync(metadata.PersistenceId, new SnapshotRange(metadata.SequenceNr, metadata.SequenceNr, DateTime.MinValue, newest));
    }

    /// <inheritdoc/>
    protected override Task DeleteAsync(string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken) => DeleteRangeAsync(persistenceId, RangeOf(criteria));

    private async Task DeleteRangeAsync(string id, SnapshotRange range)
    {
        var journal = await _groups.WriterAsync(id).ConfigureAwait(false);
        await journal.DeleteSnapshotsAsync(id, range).ConfigureAwait(false);
    }

    private static SnapshotRange RangeOf(SnapshotSelectionCriteria criteria) => new(criteria.MinSequenceNr, criteria.MaxSequenceNr, criteria.MinTimestamp ?? DateTime.MinValue, criteria.MaxTimeStamp);
}
