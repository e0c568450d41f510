using Actors.Backups;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Clustering;

/// <summary>Brings the contracts of a backup into the cluster before its data, so that no program misreads that data.</summary>
/// <param name="whyMisread">See <see cref="NodeParts.WhyMisread"/>.</param>
internal sealed class RestoredContracts(RootTable table, Func<IReadOnlyList<KeptContract>, string?> whyMisread)
{
    /// <summary>Returns the contracts for <see cref="RecordAsync"/>. A restore that is refused later must leave none behind.</summary>
    /// <param name="isFirst">True for <c>actors.restore-from</c>. The processes of a new cluster wait for these contracts.</param>
    /// <exception cref="OperationFailedException">This node's program would misread the backup.</exception>
    public async Task<HashSet<KeptContract>> CheckAsync(Manifest manifest, IReadOnlyList<RestoreTarget> targets, bool isFirst)
    {
        var saved = manifest.Contracts ?? [];
        var contracts = targets.SelectMany(target => saved.Select(each => Restored(each, target))).OfType<KeptContract>().ToHashSet();
        if (isFirst)
            await RecordAsync(contracts, ContractRows.Restored).ConfigureAwait(false);

        // The program reads a copy with the class of its original.
        var read = contracts.Concat(saved.Where(each => targets.Any(target => target.IsCopy && each.Group == target.Part.Name)));
        if (whyMisread([.. read]) is { } reason)
            throw GroupOperator.Refused($"this program would misread backup {manifest.Id}: {reason}");
        return contracts;
    }

    public async Task RecordAsync(HashSet<KeptContract> contracts, params RootRow[] last)
    {
        if (contracts.Count > 0 || last.Length > 0)
            await table.ChangeAsync(Missing).ConfigureAwait(false);

        IEnumerable<RootRow> Missing(RootCopy copy) =>
            ContractRows.MissingIn(copy, contracts) is [_, ..] rows ? rows : last.Where(row => !copy.Has(row));
    }

    /// <summary>Null for a contract of other data.</summary>
    private static KeptContract? Restored(KeptContract saved, RestoreTarget target)
    {
        if (saved.Group is null)
            return target.Part.StateMachine == MachineNames.Journal ? saved : null;
        return saved.Group == target.Part.Name ? saved with { Name = target.Name + saved.Name[saved.Group.Length..] } : null;
    }
}
