using Actors.Persistence.EntityStore;
using Actors.Persistence.TransactionStore;
using Actors.Replication;
using Actors.Typed;
using Actors.Wire;

namespace Actors.Persistence.IndexStore;

/// <summary>The right of one entity to hold one unique key, in a journal with several groups.</summary>
/// <param name="Index">The <see cref="IndexDefinition.Id"/>.</param>
/// <param name="Hash">See <see cref="IndexKeys.HashOf"/>. It chooses the group of the claim.</param>
/// <param name="Owner">A persistence id.</param>
internal sealed record Claim(long Index, byte[] Hash, byte[] Owner)
{
    /// <summary>The highest version at which the owner may gain the key without claiming it again.</summary>
    public long Version { get; init; }

    /// <summary>The revision at which it was claimed last.</summary>
    public long Revision { get; init; }

    /// <summary>The run of the transaction that has claimed it last; usually 0.</summary>
    public long Run { get; init; }

    /// <summary>The claims of all owners of the key begin with this.</summary>
    public byte[] Prefix => [.. IndexKeys.Claims(Index), .. Hash];

    public byte[] Key => [.. Prefix, .. Owner];

    public static Claim Of(IndexDefinition index, byte[] key, byte[] owner) => new(index.Id, IndexKeys.HashOf(index.Id, key), owner);

    public static Claim Read(ref ByteReader reader) => new(reader.Int64(), reader.Block().ToArray(), reader.Block().ToArray())
    {
        Version = reader.Int64(),
        Revision = reader.Int64(),
        Run = reader.Int64(),
    };

    /// <summary>Its <see cref="Revision"/> is that of the review.</summary>
    /// <param name="key">What follows <see cref="IndexKeys.Reviews"/>.</param>
    public static Claim OfReview(long index, byte[] key) =>
        new(index, key[sizeof(long)..(sizeof(long) + IndexKeys.HashBytes)], key[(sizeof(long) + IndexKeys.HashBytes)..])
        {
            Revision = Cells.NumberIn(key),
        };

    public byte[] ReviewKey(long revision) => [.. IndexKeys.Reviews(Index), .. Cells.BytesOf(revision), .. Hash, .. Owner];

    /// <summary>The same claim with the values of its row.</summary>
    public Claim With(byte[] row)
    {
        var reader = new ByteReader(row);
        return this with { Version = reader.Int64(), Revision = reader.Int64(), Run = reader.Int64() };
    }

    public void Write(ByteWriter writer)
    {
        writer.Int64(Index);
        writer.Block(Hash);
        writer.Block(Owner);
        WriteRow(writer);
    }

    public void WriteRow(ByteWriter writer)
    {
        writer.Int64(Version);
        writer.Int64(Revision);
        writer.Int64(Run);
    }
}

/// <summary>The numbers are in logs, so they stay.</summary>
internal enum ClaimStep : byte
{
    /// <summary>Claims a key unless it has another owner.</summary>
    Take = 1,

    /// <summary>Claims a key that the owner's state has already, beside any other owner.</summary>
    Add = 2,

    /// <summary>In the owner's group: says whether it holds the key, or still may.</summary>
    Probe = 3,

    /// <summary>As <see cref="Probe"/>, but it raises the owner's version, so that the answer is final.</summary>
    Settle = 4,

    /// <summary>Removes a claim that is settled, unless its owner has claimed again.</summary>
    Release = 5,

    EndReview = 6,
}

/// <summary>Sessions store the numbers, so they stay.</summary>
internal enum ClaimResult : byte
{
    Done = 1,
    HasRival = 2,
    Held = 3,

    /// <summary>The owner lacks the key, but its commit may still come.</summary>
    Open = 4,

    /// <summary>The owner lacks the key, and this claim can never give it the key.</summary>
    Void = 5,
    Undeclared = 6,
}

/// <summary>Applies the steps of one command to claims. The README says why no two entities gain one key.</summary>
internal sealed class Claims(ApplyContext context)
{
    private readonly IndexWriter _writer = new(context);

    /// <summary>False when an entity would hold a key without a claim.</summary>
    /// <param name="listed">The rows that it has now.</param>
    public static bool AreEnough(IndexState index, RowSet made, RowSet? listed) => made.Rows.TrueForAll(row =>
    {
        var isClaimed = row.IsClaimed && made.Epoch == index.Epoch;
        var isKept = !row.IsGained && listed?.Has(row.Key) is true;
        return !row.IsUnique || isClaimed || isKept;
    });

    /// <summary>Each step has an answer as long as that of a commit, so that <see cref="WriteBatches"/> can join them.</summary>
    public void Apply(ref ByteReader reader, ByteWriter answer)
    {
        while (reader.Remaining > 0)
        {
            var step = (ClaimStep)reader.Byte();
            answer.Byte((byte)Apply(step, Claim.Read(ref reader)));
            answer.Int64(context.Index);
        }

        _writer.End();
    }

    private ClaimResult Apply(ClaimStep step, Claim claim)
    {
        if (_writer.Catalog.Find(claim.Index) is not { } index)
            return ClaimResult.Undeclared;
        switch (step)
        {
            case ClaimStep.Take when HasRival(claim):
                return ClaimResult.HasRival;
            case ClaimStep.Take or ClaimStep.Add:
                if (step is ClaimStep.Add && Stored(claim) is null)
                    CountDuplicate(index, claim, change: 1);
                Put(claim);
                return ClaimResult.Done;
            case ClaimStep.Probe or ClaimStep.Settle:
                return Settle(index, claim, mayFence: step is ClaimStep.Settle);
            case ClaimStep.Release when Stored(claim)?.Revision == claim.Revision:
                context.State.Delete(claim.Key);
                CountDuplicate(index, claim, change: -1);
                return ClaimResult.Done;
            case ClaimStep.Release:
                return ClaimResult.Done;
            case ClaimStep.EndReview:
                context.State.Delete(claim.ReviewKey(claim.Revision));
                return ClaimResult.Done;
            default:
                throw new CommandRejectedException($"{step:D} is not a step of a claim in this version");
        }
    }

    private Claim? Stored(Claim claim) => context.State.Get(claim.Key) is { } row ? claim.With(row) : null;

    private bool HasRival(Claim claim) =>
        context.State.Scan(claim.Prefix, IndexKeys.End(claim.Prefix)).Any(row => !row.Key.SequenceEqual(claim.Key));

    private void CountDuplicate(IndexState index, Claim claim, int change)
    {
        if (!HasRival(claim))
            return;
        index.Duplicates += change;
        _writer.NoteChange(IndexKeys.BuildTopic);
    }

    // The claim of an earlier instance may come late.
    private void Put(Claim claim)
    {
        var version = Math.Max(claim.Version, Stored(claim)?.Version ?? 0);
        var row = new ByteWriter(3 * sizeof(long));
        (claim with { Version = version, Revision = context.Index }).WriteRow(row);
        context.State.Put(claim.Key, row.ToArray());
        _writer.PlanReview(claim);
    }

    private ClaimResult Settle(IndexState index, Claim claim, bool mayFence)
    {
        var space = EntitySpace.Of(context, claim.Owner);
        var rows = new RowList(space, _writer.Catalog).Find(index)?.Rows ?? [];
        if (rows.Exists(row => IndexKeys.HashOf(claim.Index, row.Key).SequenceEqual(claim.Hash)))
            return ClaimResult.Held;

        // No fence stops an intent, so the claim is reviewed again.
        if (TransactionRows.IntentIn(space) is not null)
        {
            _writer.PlanReview(claim);
            return ClaimResult.Open;
        }

        var head = EntityHead.In(space);
        if (head.Version != claim.Version)
            return ClaimResult.Void;
        if (!mayFence)
            return ClaimResult.Open;
        head.Advance(space);
        return ClaimResult.Void;
    }
}
