using System.Runtime.ExceptionServices;
using Actors.Hosting;
using Actors.Hosting.NamedTypes;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Snapshot;

namespace Actors.Persistence;

/// <summary>The snapshot store <c>akka.persistence.snapshot-store.replicated</c>. It uses the same groups as the journal.</summary>
public sealed class ReplicatedSnapshotStore : SnapshotStore
{
    private readonly PluginData _data;
    private readonly PayloadCodec _codec;
    private readonly Upgrades _upgrades;

    /// <summary>Akka.Persistence creates it, with the settings of the plugin.</summary>
    public ReplicatedSnapshotStore(Config config)
    {
        ArgumentNullException.ThrowIfNull(config);
        var parts = HostParts.Of(Context.System);
        _data = parts.Journals.DataOf(Self.Path.Name);      // Akka names this actor by the id of the plugin
        _codec = parts.Codecs.OfPlugin(Self.Path.Name, config);
        _upgrades = parts.Upgrades;
        EncodingQueue.Install(Context, EncodeIfSave);
    }

    /// <summary>Healthy while each group of the snapshot store commits a command.</summary>
    public override Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default)
        => _data.CheckHealthAsync(cancellationToken);

    /// <inheritdoc/>
    protected override async Task<SelectedSnapshot> LoadAsync(string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken)
    {
        var journal = await _data.ReaderAsync(persistenceId).ConfigureAwait(false);
        while (journal is not null && await journal.LoadSnapshotAsync(persistenceId, RangeOf(criteria)).ConfigureAwait(false) is { } stored)
        {
            var metadata = new SnapshotMetadata(persistenceId, stored.Number, stored.Time);
            if (await journal.FindBytesAsync(stored.Content).ConfigureAwait(false) is { } content)
                return new SelectedSnapshot(metadata, Decode(metadata, content));
            cancellationToken.ThrowIfCancellationRequested();       // the snapshot was deleted or replaced meanwhile: look again
        }

        return null!;       // there is none
    }

    /// <inheritdoc/>
    protected override async Task SaveAsync(SnapshotMetadata metadata, object snapshot, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(metadata);
        var (content, failure) = snapshot as EncodedSnapshot ?? Encode(snapshot);
        failure?.Throw();
        var journal = await _data.WriterAsync(metadata.PersistenceId).ConfigureAwait(false);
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
        var journal = await _data.WriterAsync(id).ConfigureAwait(false);
        await journal.DeleteSnapshotsAsync(id, range).ConfigureAwait(false);
    }

    private object EncodeIfSave(object message) =>
        message is SaveSnapshot save ? new SaveSnapshot(save.Metadata, Encode(save.Snapshot)) : message;

    private EncodedSnapshot Encode(object snapshot)
    {
        try
        {
            return new EncodedSnapshot(_codec.Encode(snapshot), Failure: null);
        }
        catch (Exception e)
        {
            return new EncodedSnapshot(Content: default, ExceptionDispatchInfo.Capture(e));
        }
    }

    private object Decode(SnapshotMetadata metadata, ReadOnlyMemory<byte> content)
    {
        try
        {
            return _upgrades.ToNewest(_codec.Decode(content));
        }
        catch (Exception e)
        {
            throw PayloadCodec.Unreadable($"snapshot {metadata.SequenceNr} of '{metadata.PersistenceId}'", e);
        }
    }

    private static SnapshotRange RangeOf(SnapshotSelectionCriteria criteria) => new(criteria.MinSequenceNr, criteria.MaxSequenceNr, criteria.MinTimestamp ?? DateTime.MinValue, criteria.MaxTimeStamp);

    private sealed record EncodedSnapshot(ReadOnlyMemory<byte> Content, ExceptionDispatchInfo? Failure);
}
