using Actors.Backups;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Wire;

namespace Actors.Clustering;

/// <summary>One increment under the lock of the increments. It saves the rows that have changed since its parent.</summary>
/// <param name="process">See <see cref="BackupSerial.Writer"/>.</param>
internal sealed class IncrementRun(
    IGroupHost self, ClusterMetadata metadata, NodeParts parts, BackupLock held, Jobs jobs, BackupRepository repository, int process)
{
    /// <summary>A restore holds a chunk of each increment that it merges. So a deeper chain asks for a new full backup.</summary>
    private const int MostDepth = 256;

    /// <summary>The first try holds writes for at most this share of the limit, because it does so each minute.</summary>
    private const double FirstHoldShare = 0.2;

    private readonly ChainFolder _chain = new(repository.Owner!.ClusterId, held.Record.Base);

    private CancellationToken Stop => jobs.Stopping;

    private RootCopy Root => metadata.Local.Copy;

    /// <returns>See <see cref="SavePlan.LacksNotes"/> for the flag.</returns>
    public async Task<(BackupSummary Saved, bool LacksNotes)> RunAsync()
    {
        using var saver = new CutSaver(self, metadata, parts, jobs);

        // These reads come before the cut, so that no client waits for a target that does not answer.
        var (previous, parent) = await FindParentAsync(saver).ConfigureAwait(false);
        var limit = parts.Backups.HoldLimit;
        var order = new CutOrder(new(), [FirstHoldShare * limit, limit], new NoteOrder([.. NeededCuts(previous)]));
        await saver.CutAsync(order, previous.Time, held.Record.LastGoodTime).ConfigureAwait(false);
        if (!saver.Cut.IsNoted)
            throw Waiting($"a group needs all its nodes up with {VersionNames.Own}");
        if (saver.Cut.Time <= previous.Time)
            await RequestBaseAsync(saver, $"point {previous.Id} is far ahead of the clocks").ConfigureAwait(false);

        var ledger = BackupLedger.In(Root, BackupLedger.IncrementsKey);
        var serial = ledger.NextOf(process);
        var full = saver.Begin(repository, $"{serial}{BackupSerial.IncrementSuffix}", generation: 1);
        var link = new IncrementLink(_chain.Base, LinkTo(parent), previous.Id, (parent.Increment?.Depth ?? 0) + 1);
        var saved = await saver.SaveAsync(repository, full with { Increment = link }, parent, StepMeter.Silent).ConfigureAwait(false);
        if (parts.Backups.Witness?.Invoke() is { } witness)
        {
            var whole = await saver.SaveAsync(witness, full, parent: null, StepMeter.Silent).ConfigureAwait(false);
            await WriteAsync(witness, whole).ConfigureAwait(false);
        }

        saved = saved with { Increment = CompleteLink(saved, previous, saver.LacksNotes) };

        // The record comes before the manifest. Otherwise a crash would leave a point that looks like a twin's.
        await held.ChangeAsync(same => same, ledger.With(serial).ToRow(BackupLedger.IncrementsKey)).ConfigureAwait(false);
        await WriteAsync(repository, saved).ConfigureAwait(false);
        var isTooDeep = link.Depth >= MostDepth;
        await held.ChangeAsync(record => record with { LastGoodId = saved.Id, LastGoodTime = saved.Time, NeedsBase = isTooDeep })
            .ConfigureAwait(false);
        return (saved.Summary, saver.LacksNotes);
    }

    private static PointLink LinkTo(Manifest point) => new(point.Id, point.Cut!.Value);

    private static PointLink AnchorOf(Manifest point) => point.Increment?.Anchor ?? LinkTo(point);

    private static IncrementLink CompleteLink(Manifest saved, Manifest previous, bool lacksNotes)
    {
        var deletions = previous.Increment?.BeforeDeletions ?? [];
        var lacksPart = previous.Parts.Any(part => saved.PartLike(part) is null);
        var link = saved.Increment! with { BeforeDeletions = lacksPart ? [.. deletions, previous.Id] : deletions };

        // After a lack of notes, a roll-up from an earlier anchor would lack them too.
        var isAnchor = previous.Increment is null || link.Parent.Id != previous.Id || lacksNotes;
        return isAnchor ? link : link with { Anchor = AnchorOf(previous), SinceAnchor = previous.Increment!.SinceAnchor + 1 };
    }

    private static OperationFailedException Waiting(string why) => new(Outcome.Unavailable, why);

    private Task WriteAsync(BackupRepository to, Manifest manifest) =>
        to.Target.WriteAsync(manifest.Path, manifest.Encode(to.Cipher), Stop);

    /// <summary>The last point of the chain, and the one on which the new increment builds. They differ for a roll-up.</summary>
    private async Task<(Manifest Previous, Manifest Parent)> FindParentAsync(CutSaver saver)
    {
        try
        {
            var hasBase = (await repository.IdsAsync(_chain.Cluster, Stop).ConfigureAwait(false)).Contains(_chain.Base);
            if (!hasBase)
                throw GroupOperator.Refused($"{repository.Name} has no backup that increments can build on");
            if (await _chain.DamagedFromAsync(repository.Target, Stop).ConfigureAwait(false) is { } bad)
                throw GroupOperator.Refused($"a check has found {bad} damaged");

            // The last point is in an earlier chain when the full backup is new.
            var lastId = held.Record.LastGoodId is "" ? _chain.Base : held.Record.LastGoodId;
            var last = await repository.ReadAsync(_chain.PointOf(lastId), Stop).ConfigureAwait(false);
            var previous = last is null ? await ReadAsync(_chain.Base).ConfigureAwait(false) : Checked(last);
            var rollsUp = previous.Increment?.SinceAnchor + 1 >= parts.Backups.RollUpAfter;
            return (previous, rollsUp ? await ReadAsync(AnchorOf(previous).Id).ConfigureAwait(false) : previous);
        }
        catch (OperationFailedException e) when (e.Outcome is Outcome.Failed)
        {
            await RequestBaseAsync(saver, e.Message).ConfigureAwait(false);
            throw;
        }
    }

    private async Task<Manifest> ReadAsync(string id) =>
        await repository.ReadAsync(_chain.PointOf(id), Stop).ConfigureAwait(false) is { } point
            ? Checked(point)
            : throw GroupOperator.Refused($"point {id} is missing");

    private Manifest Checked(Manifest point) =>
        point.KeyId == repository.Cipher.KeyId ? point : throw GroupOperator.Refused($"point {point.Id} has another key");

    // A backup of groups that cannot note their changes would be no base either, and would repeat without an end.
    private async Task RequestBaseAsync(CutSaver saver, string why)
    {
        await saver.RequireNotesAsync().ConfigureAwait(false);
        await held.ChangeAsync(record => record with { NeedsBase = true }).ConfigureAwait(false);
        throw Waiting($"{why}: the increments continue after the next full backup");
    }

    private IEnumerable<UInt128> NeededCuts(Manifest previous)
    {
        yield return previous.Cut!.Value;
        yield return AnchorOf(previous).Cut;
        var backups = BackupRecord.In(Root);
        if (backups.IsHeldIn(Root) || backups.Base != _chain.Base)
            yield return backups.BaseCut;       // the next chain will begin there
    }
}
