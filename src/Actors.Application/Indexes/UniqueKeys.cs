using System.Buffers.Binary;
using System.Diagnostics;
using System.Text;
using Actors.Persistence.IndexStore;

namespace Actors.Indexes;

/// <summary>Claims the keys of a unique index in a journal with several groups. The README has the protocol.</summary>
internal sealed class UniqueKeys(IndexGroups index)
{
    /// <summary>A rival may commit for so long before it is fenced. Otherwise two could fence each other for ever.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);

    private IndexDefinition Definition => index.Definition;

    /// <summary>Claims the gained keys. Rows are in the order of their keys, so no two entities wait for each other.</summary>
    /// <param name="version">The version that the commit names.</param>
    /// <param name="run">That of the transaction; usually 0.</param>
    /// <exception cref="KeyTakenException">Another entity holds one.</exception>
    /// <exception cref="IndexIncompleteException">An entity may hold a key without a claim.</exception>
    public async Task TakeAsync(RowSet rows, byte[] owner, long version, long run = 0)
    {
        var groups = await index.AlignAsync().ConfigureAwait(false);
        if (!Array.TrueForAll(groups, each => each.HasAllKeys))
            throw IndexIncompleteException.Building(Definition);
        BeginEpoch(rows, groups[0].Epoch);
        foreach (var row in rows.Rows.Where(row => row is { IsGained: true, IsClaimed: false }))
        {
            await TakeAsync(Claim.Of(Definition, row.Key, owner) with { Version = version, Run = run }).ConfigureAwait(false);
            row.IsClaimed = true;
        }
    }

    /// <summary>Claims the keys that a state has had before the index knew of them. An old duplicate gets a second claim.</summary>
    public Task AddAsync(RowSet rows, byte[] owner, long version, long epoch)
    {
        BeginEpoch(rows, epoch);
        return Task.WhenAll(rows.Rows.Where(row => row is { IsUnique: true, IsGained: false }).Select(async row =>
        {
            var claim = Claim.Of(Definition, row.Key, owner) with { Version = version };
            row.IsClaimed = await HomeOf(claim).TakeStepAsync(ClaimStep.Add, claim).ConfigureAwait(false) is ClaimResult.Done;
        }));
    }

    /// <summary>Removes a claim unless its owner holds the key.</summary>
    public async Task ReviewAsync(Claim review)
    {
        var claims = await HomeOf(review).ReadClaimsAsync(review, from: review.Owner).ConfigureAwait(false);
        if (claims.Items is [var claim, ..] && claim.Owner.SequenceEqual(review.Owner))
            await TryReleaseAsync(claim, ClaimStep.Settle).ConfigureAwait(false);
    }

    private static void BeginEpoch(RowSet rows, long epoch)
    {
        if (rows.Epoch != epoch)
            rows.Rows.ForEach(row => row.IsClaimed = false);
        rows.Epoch = epoch;
    }

    // Stored claims depend on this choice.
    private IndexJournal HomeOf(Claim claim) =>
        index.Groups.Unchecked[(int)(BinaryPrimitives.ReadUInt64BigEndian(claim.Hash) % (ulong)index.Groups.Count)].Indexes;

    private async Task TakeAsync(Claim claim)
    {
        var start = Stopwatch.GetTimestamp();
        while (true)
        {
            var result = await HomeOf(claim).TakeStepAsync(ClaimStep.Take, claim).ConfigureAwait(false);
            if (result is ClaimResult.Done)
                return;
            var waited = Stopwatch.GetElapsedTime(start);
            if (result is not ClaimResult.HasRival || waited > 3 * Grace)
                throw new IndexIncompleteException(Definition.Name, "other entities claim the same key");
            await RemoveRivalsAsync(claim, waited < Grace ? ClaimStep.Probe : ClaimStep.Settle).ConfigureAwait(false);
        }
    }

    private async Task RemoveRivalsAsync(Claim claim, ClaimStep question)
    {
        var all = await HomeOf(claim).ReadClaimsAsync(claim, from: []).ConfigureAwait(false);
        foreach (var rival in all.Items.Where(other => !other.Owner.SequenceEqual(claim.Owner)))
        {
            if (claim.Run != 0 && rival.Run == claim.Run)
                throw new KeyTakenException(Definition.Name);       // a fence would only make the transaction run again
            var result = await TryReleaseAsync(rival, question).ConfigureAwait(false);
            if (result is ClaimResult.Held)
                throw new KeyTakenException(Definition.Name);
            if (result is not ClaimResult.Void)
                await Task.Delay(Pause).ConfigureAwait(false);
        }
    }

    private async Task<ClaimResult> TryReleaseAsync(Claim claim, ClaimStep question)
    {
        var ofOwner = index.Groups.Unchecked[index.Groups.IndexOf(Encoding.UTF8.GetString(claim.Owner))].Indexes;
        var result = await ofOwner.TakeStepAsync(question, claim).ConfigureAwait(false);
        if (result is ClaimResult.Void)
            await HomeOf(claim).TakeStepAsync(ClaimStep.Release, claim).ConfigureAwait(false);
        return result;
    }
}
