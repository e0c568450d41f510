using Actors.Persistence.EntityStore;
using Actors.Replication.Operations;
using Actors.Wire;

namespace Actors.Persistence.TransactionStore;

/// <summary>Takes the steps of transactions in one group. They need the tenth level.</summary>
/// <remarks>Each failure is an <see cref="OperationFailedException"/>.</remarks>
internal sealed class TransactionJournal(JournalClient journal)
{
    /// <summary>So many of the longest ids fit into one query.</summary>
    private const int ReadsPerQuery = 100;

    private readonly WriteBatches _commits = new(journal.SubmitAsync, journal.Time);
    private readonly WriteBatches _settlements = new(journal.SubmitAsync, journal.Time);

    public async Task<long> BeginTermAsync(TermKey shard) =>
        (await TakeAsync(TransactionStep.BeginTerm, shard.Write).ConfigureAwait(false)).Value;

    public Task EndTermAsync(TermKey shard, long term) => TakeAsync(TransactionStep.EndTerm, body =>
    {
        shard.Write(body);
        body.Int64(term);
    });

    public Task<StepResult> CommitAsync(List<JournalPart> parts) =>
        TakeAsync(TransactionStep.Commit, body => parts.ForEach(part => part.Write(body)));

    /// <param name="drafts">Each has a draft.</param>
    public Task<StepResult> PrepareAsync(RunRoot root, List<JournalPart> drafts) => TakeAsync(TransactionStep.Prepare, body =>
    {
        root.Write(body);
        drafts.ForEach(part => part.Write(body));
    });

    /// <param name="parts">All of the root's group.</param>
    public Task<StepResult> CommitAndDecideAsync(OpenRun decision, List<JournalPart> parts) =>
        TakeAsync(TransactionStep.CommitAndDecide, body =>
        {
            decision.Write(body);
            parts.ForEach(part => part.Write(body));
        });

    public Task<StepResult> DecideAsync(OpenRun decision) => TakeAsync(TransactionStep.Decide, decision.Write, joinsCommits: true);

    /// <summary>True when the run is decided. Otherwise no commit at the root's version can be stored any more.</summary>
    public async Task<bool> SettleAsync(RunRoot root) =>
        (await TakeAsync(TransactionStep.Settle, root.Write).ConfigureAwait(false)).IsStored;

    /// <inheritdoc cref="Intents.Store"/>
    public async Task<long> StoreIntentsAsync(long run, bool joinsCommits = false) =>
        (await TakeAsync(TransactionStep.StoreIntents, body => body.Int64(run), joinsCommits).ConfigureAwait(false)).Value;

    public Task DropIntentsAsync(long run) => TakeAsync(TransactionStep.DropIntents, body => body.Int64(run));

    public Task ForgetDecisionAsync(RunRoot root, bool joinsCommits = false) =>
        TakeAsync(TransactionStep.ForgetDecision, root.Write, joinsCommits);

    /// <summary>The first entity that no longer has its version; usually null.</summary>
    public async Task<JournalPart?> FindOutdatedAsync(IEnumerable<JournalPart> reads)
    {
        foreach (var some in reads.Chunk(ReadsPerQuery))
        {
            var query = Begin(TransactionQuery.Validate);
            Array.ForEach(some, part => (part with { Draft = null }).Write(query));
            if (new ByteReader(await journal.QueryAsync(query).ConfigureAwait(false)).Int32() is >= 0 and var outdated)
                return some[outdated];
        }

        return null;
    }

    /// <summary>Some of the runs with intents, or with a decision.</summary>
    public async Task<Page<OpenRun>> ReadOpenAsync(TransactionQuery kind)
    {
        var answer = new ByteReader(await journal.QueryAsync(Begin(kind)).ConfigureAwait(false));
        return EntityJournal.ReadPage(ref answer, (_, row) => OpenRun.Decode(row));
    }

    private static ByteWriter Begin(TransactionQuery kind)
    {
        var query = JournalClient.Begin(JournalRequest.ReadTransactions);
        query.Byte((byte)kind);
        return query;
    }

    /// <param name="joinsCommits">True shares their log entries. A full disk then refuses the step, and the sweeper takes it.</param>
    private async Task<StepResult> TakeAsync(TransactionStep step, Action<ByteWriter> write, bool joinsCommits = false)
    {
        const int LengthAt = 2;
        var addsData = joinsCommits || step < TransactionStep.EndTerm;
        var command = new ByteWriter(step < TransactionStep.EndTerm ? 1_024 : 128);
        command.Byte((byte)(addsData ? JournalRequest.CommitTransactions : JournalRequest.SettleTransactions));
        command.Byte((byte)step);
        command.Int32(0);
        write(command);
        command.SetInt32(LengthAt, command.Length - LengthAt - sizeof(int));
        var batches = addsData ? _commits : _settlements;
        batches.SyncsSlowly = journal.SyncsSlowly;
        var answer = new ByteReader(await batches.SubmitAsync(id: "", command).ConfigureAwait(false));
        return new StepResult((CommitResult)answer.Byte(), answer.Int64());
    }
}
