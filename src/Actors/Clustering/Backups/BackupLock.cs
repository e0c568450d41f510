using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Timing;

namespace Actors.Clustering;

/// <summary>Lets one backup, removal or restore run at a time. Its holder renews a row of the root.</summary>
/// <param name="holder">A random number above 0.</param>
/// <param name="key">The key of its <see cref="BackupRecord"/>.</param>
internal sealed class BackupLock(ILocalGroups self, ClusterMetadata metadata, long holder, string key)
{
    /// <summary>Another node takes a lock that it has seen unchanged for so long.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan Renewal = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    private volatile bool _isLost;

    /// <summary>The record when the lock was taken.</summary>
    public BackupRecord Record { get; private set; } = new();

    private RootTable Table => metadata.Table;

    private OperationFailedException Lost =>
        new(Outcome.Unavailable, $"{self.Id} was silent for {Patience.TotalSeconds} s, so another node has taken its place: try again");

    /// <summary>Does work under the lock.</summary>
    /// <param name="name">See <see cref="BackupRecord.Work"/>.</param>
    /// <param name="work">Gets jobs that stop when it has ended, when it is cancelled, and when the lock is lost.</param>
    public async Task<T> RunAsync<T>(string name, Func<Jobs, Task<T>> work, CancellationToken cancellation)
    {
        var jobs = self.Jobs.Part();
        using var link = cancellation.Register(jobs.Stop);
        try
        {
            await TakeAsync(name, jobs.Stopping).ConfigureAwait(false);
            jobs.Repeat("renew the lock of the backups", Renewal, async _ =>
            {
                if (!await TryChangeAsync(same => same, []).ConfigureAwait(false))
                    jobs.Stop();
            });
            return await work(jobs).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw _isLost ? Lost : new OperationFailedException(Outcome.Unavailable, $"{self.Id} stops: try again at another node");
        }
        finally
        {
            jobs.Stop();
            Task release = Record.Holder == holder ? TryChangeAsync(record => record with { Holder = 0 }, []) : Task.CompletedTask;
            await release.WaitAsync(self.Jobs.Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Throws unless this is still the holder.</summary>
    public Task ConfirmAsync() => ChangeAsync(same => same);

    /// <summary>As <see cref="ConfirmAsync"/>, but without a renewal. So many calls at once do not compete.</summary>
    public async Task RequireHeldAsync()
    {
        if (BackupRecord.In(await Table.ReadAsync().ConfigureAwait(false), key).Holder != holder)
            throw Lost;
    }

    /// <summary>Changes the record and writes further rows, but only while this is the holder.</summary>
    public async Task ChangeAsync(Func<BackupRecord, BackupRecord> change, params RootRow[] rows)
    {
        if (!await TryChangeAsync(change, rows).WaitAsync(self.Jobs.Stopping).ConfigureAwait(false))
            throw Lost;
    }

    private async Task<bool> TryChangeAsync(Func<BackupRecord, BackupRecord> change, RootRow[] rows)
    {
        while (true)
        {
            var copy = await Table.ReadAsync().ConfigureAwait(false);
            var record = BackupRecord.In(copy, key);
            _isLost |= record.Holder != holder;
            if (record.Holder != holder || await Table.TryWriteAsync(copy, [change(record).ToRow(key), .. rows]).ConfigureAwait(false))
                return record.Holder == holder;
        }
    }

    private async Task TakeAsync(string name, CancellationToken stop)
    {
        var local = metadata.Local;
        for (var (start, seen) = (self.Time.GetTimestamp(), (long?)null); ; await self.Time.PauseAsync(Pause, stop).ConfigureAwait(false))
        {
            var copy = await Table.ReadAsync().WaitAsync(stop).ConfigureAwait(false);
            Catalog.RequireSettled(copy, local);
            var record = BackupRecord.In(copy, key);
            if (record.IsHeldIn(copy))
            {
                var version = copy.Rows[key].Version;
                if ((seen ??= version) != version)
                    throw new OperationFailedException(Outcome.Unavailable, $"{record.Work} runs on {record.Node}: try again after it");
                if (self.Time.GetElapsedTime(start) < Patience)
                    continue;
            }

            var generation = record.Generation + (record.IsRemoving ? 1 : 0);
            Record = record with { Holder = holder, Node = self.Id, Start = local.Card.Start, Work = name };
            Record = Record with { IsRemoving = false, Generation = generation };
            if (BackupRecord.In(copy).Base is var present && present != record.Base)
                Record = Record with { Base = present, NeedsBase = false };
            if (await Table.TryWriteAsync(copy, [Record.ToRow(key)]).WaitAsync(stop).ConfigureAwait(false))
                return;
        }
    }
}
