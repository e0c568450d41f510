using Actors.Replication.Operations;

namespace Actors.Replication.KeyValue;

/// <summary>Values that all nodes share, in a group that the project keeps for itself. It reports no deletions.</summary>
/// <param name="group">A group with a <see cref="KeyValueMachine"/>.</param>
internal sealed class ClusterTable(IReplicatedGroup group)
{
    /// <summary>A group may answer reads and no writes for a long time.</summary>
    private const int MaxFailures = 10;

    private readonly KeyValueClient _keys = new(group);

    /// <summary>The value of a key; null when it has none.</summary>
    /// <exception cref="OperationFailedException">The group does not answer.</exception>
    public async Task<byte[]?> ReadAsync(string key, ReadMode mode = ReadMode.Linearizable) =>
        ValueOf(await _keys.TryGetAsync(key, mode).ConfigureAwait(false));

    /// <summary>Changes a value by compare-and-swap.</summary>
    /// <param name="key">The key.</param>
    /// <param name="change">
    /// Gets the present value, and returns the next one, or null to keep it. It may be called several times, with later values. A write
    /// without an answer may have happened, so it must see whether its change was made before.
    /// </param>
    /// <exception cref="OperationFailedException">The value is too large, or the group does not answer.</exception>
    public async Task ChangeAsync(string key, Func<byte[]?, byte[]?> change)
    {
        for (var (isInDoubt, failures) = (false, 0); ;)
        {
            var read = await _keys.TryGetAsync(key).ConfigureAwait(false);
            if (isInDoubt && read.Outcome is not Outcome.Ok)
                throw new OperationFailedException(Outcome.Unknown, read.Error);
            if (change(ValueOf(read)) is not { } next)
                return;
            var condition = read.Found ? Precondition.IfRevision(read.Revision) : Precondition.IfMissing;
            var written = await _keys.TryPutAsync(key, next, condition).ConfigureAwait(false);
            if (written.Changed)
                return;
            isInDoubt |= written.Outcome is Outcome.Unknown;
            if (written.Outcome is not Outcome.Ok && (!isInDoubt || ++failures == MaxFailures))
                throw new OperationFailedException(isInDoubt ? Outcome.Unknown : written.Outcome, written.Error);
        }
    }

    /// <summary>Reports the keys that begin with a prefix, and then each change. One replica is enough, so values may be old.</summary>
    /// <remarks>It may throw when the replica goes away, so run it with <see cref="Jobs.Repeat"/>.</remarks>
    public async Task FollowAsync(string prefix, Action<string, ReadOnlyMemory<byte>> report, CancellationToken stop)
    {
        var (start, index) = (System.Text.Encoding.UTF8.GetBytes(prefix), (long?)null);
        await foreach (var page in _keys.ScanPagesAsync(start, mode: ReadMode.Stale, cancellation: stop).ConfigureAwait(false))
        {
            index = Math.Min(index ?? long.MaxValue, page.Index);
            foreach (var entry in page.Entries)
                report(entry.Key.ToText(), entry.Value);
        }

        await foreach (var change in _keys.WatchAsync(start, index, stop).ConfigureAwait(false))
        {
            if (!change.Deleted)
                report(change.Key.ToText(), change.Value);
        }
    }

    private static byte[]? ValueOf(GetResult read) => read.Outcome is Outcome.Ok
        ? read.Found ? read.Value.ToArray() : null
        : throw new OperationFailedException(read.Outcome, read.Error);
}
