using Actors.Backups;
using Actors.Clustering;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Contracts;

/// <summary>Compares the contracts of a starting process with those of its application in the cluster, and records them.</summary>
internal sealed class ContractAdmission(
    ClusterNode node, string application, IReadOnlyList<Contract> own, NameSet names, ContractGate gate)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private readonly List<KeptContract> _wanted =
        [.. names.KeptFor(application), .. own.SelectMany(contract => contract.RowsFor(application))];

    /// <summary>See <see cref="ContractRows.LastChangeIn"/>. It is set before the gate opens.</summary>
    public long RecordedAt { get; private set; }

    /// <summary>Finds the names with data in a cluster that has recorded none.</summary>
    public required Func<RootCopy, Task<List<SchemaPart>>> FindUnrecorded { get; init; }

    /// <summary>True for store formats 3 to 5. Their cluster has no contracts, and no metadata group until all nodes are up.</summary>
    private bool PredatesContracts => node.Root?.Local is { } local && local.Copy.Cluster == ClusterRecord.First
        && (local.IsReleased || local.Held.Keys.Any(ReservedGroups.HasUserData));

    private List<KeptContract> WithDefaults => field ??= _wanted.ConvertAll(AddDefaults);

    // The rows of names and examples have no contract, and so no defaults.
    private KeptContract AddDefaults(KeptContract row) => own.FirstOrDefault(contract => contract.Text == row.Shape) is { } described
        ? row with { Defaults = ContractDefaults.Of(described) }
        : row;

    public static IEnumerable<KeptContract> KeptIn(RootCopy copy, string application) =>
        ContractRows.In(copy).Where(contract => contract.Application == application);

    public static RootTable TableOf(ClusterNode node) =>
        node.Root?.Table ?? RootTable.OfClient(node.ClientOf(ReservedGroups.Root), node.Metadata);

    /// <summary>Opens the gate and returns null, or returns why this release is refused.</summary>
    /// <remarks>A release that has served finds its contracts in this node's own copy, so it needs no quorum.</remarks>
    public async Task<string?> RunAsync(CancellationToken stop)
    {
        Task<Verdict>? attempt = null;
        for (var copy = node.Metadata; ContractRows.MissingIn(copy, _wanted).Count > 0; copy = node.Metadata)
        {
            if (PredatesContracts)
                gate.Open();
            attempt ??= TryRecordAsync();
            await Task.WhenAny(attempt, Task.Delay(Pause, node.Time, stop)).ConfigureAwait(false);
            stop.ThrowIfCancellationRequested();
            if (!attempt.IsCompleted)
                continue;
            var verdict = await attempt.ConfigureAwait(false);
            if (verdict.Refusal is not null)
                return verdict.Refusal;
            if (verdict.Recorded is not null)
                return Admit(verdict.Recorded);
            attempt = null;
            await Task.Delay(Pause, node.Time, stop).ConfigureAwait(false);
        }

        return Admit(node.Metadata);
    }

    private static bool IsRestoring(RootCopy copy) => RestoreRecord.In(copy, RestoreRecord.First) is { Phase: not RestorePhase.Done };

    // The journal may be that of another program if this one lacks a type of its events. A restore may wait for this process.
    private bool LacksNames(RootCopy copy, List<KeptContract> kept)
    {
        var events = kept.Where(each => each.StoredIn is StoredIn.Events).Select(each => each.Name).ToList();
        var isOwnJournal = events.Count > 0 && events.TrueForAll(name => own.Any(contract => contract.Name == name));
        return isOwnJournal && !IsRestoring(copy) && !kept.Exists(each => each.Name.StartsWith(NameSet.Prefix, StringComparison.Ordinal));
    }

    private string? Admit(RootCopy copy)
    {
        RecordedAt = ContractRows.LastChangeIn(copy);
        gate.Open();
        return null;
    }

    // The write is a compare-and-swap. So of two releases that do not fit each other, only one is recorded.
    private async Task<Verdict> TryRecordAsync()
    {
        var table = TableOf(node);
        try
        {
            while (true)
            {
                var copy = await table.ReadAsync().ConfigureAwait(false);
                gate.WhyWaits = IsRestoring(copy) ? RestoreRecord.Awaited : ContractGate.WhyClosed;
                if (ContractRows.MayBeRestored(copy))
                    return new Verdict();
                List<KeptContract> kept = [.. KeptIn(copy, application)];
                if (Contract.WhyMisread(own, kept) is { } refusal)
                    return new Verdict(Refusal: refusal);
                var found = LacksNames(copy, kept) ? await FindUnrecorded(copy).ConfigureAwait(false) : null;
                if (names.WhyOrphaned(kept, copy, node.Id, found) is { } orphans)
                    return new Verdict(Refusal: orphans);
                if (ContractRows.MissingIn(copy, WithDefaults) is not [_, ..] rows)
                    return new Verdict(Recorded: copy);
                await table.TryWriteAsync(copy, rows).ConfigureAwait(false);
            }
        }
        catch (OperationFailedException)
        {
            return new Verdict();
        }
    }

    /// <summary>With neither part, the process must ask again.</summary>
    private sealed record Verdict(RootCopy? Recorded = null, string? Refusal = null);
}
