using Actors.Backups;
using Actors.Clustering;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Contracts;

/// <summary>Compares the contracts of a starting process with those of its application in the cluster, and records them.</summary>
internal sealed class ContractAdmission(ClusterNode node, string application, IReadOnlyList<Contract> own, ContractGate gate)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private readonly List<KeptContract> _wanted = [.. own.Select(contract => contract.KeptFor(application))];

    /// <summary>See <see cref="ContractRows.LastChangeIn"/>. It is set before the gate opens.</summary>
    public long RecordedAt { get; private set; }

    /// <summary>True for store formats 3 to 5. Their cluster has no contracts, and no metadata group until all nodes are up.</summary>
    private bool PredatesContracts => node.Root?.Local is { } local && local.Copy.Cluster == ClusterRecord.First
        && (local.IsReleased || local.Held.Keys.Any(ReservedGroups.HasUserData));

    private List<KeptContract> WithDefaults =>
        field ??= [.. own.Zip(_wanted, (contract, kept) => kept with { Defaults = ContractDefaults.Of(contract.Root.Schema) })];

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
                if (ContractRows.MayBeRestored(copy))
                    return new Verdict();
                if (Contract.WhyMisread(own, KeptIn(copy, application)) is { } refusal)
                    return new Verdict(Refusal: refusal);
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
