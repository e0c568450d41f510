using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Typed;
using Actors.Wire;

namespace Actors.Persistence.TransactionStore;

/// <summary>The numbers are in logs, so they stay. The steps from <see cref="EndTerm"/> on may use the reserve of a full disk.</summary>
internal enum TransactionStep : byte
{
    BeginTerm = 1,

    /// <summary>Checks and stores a whole transaction of one group.</summary>
    Commit = 2,

    /// <summary>Checks the drafts of one group, and keeps them as intents.</summary>
    Prepare = 3,

    /// <summary>In the root's group, when no other group has a read: a <see cref="Commit"/> that also stores the decision.</summary>
    CommitAndDecide = 4,
    EndTerm = 16,

    /// <summary>In the root's group: stores the decision and the intents, unless the run is settled.</summary>
    Decide = 17,

    /// <summary>In the root's group: reports the decision, or makes sure that none can come.</summary>
    Settle = 18,
    StoreIntents = 19,
    DropIntents = 20,
    ForgetDecision = 21,
}

/// <summary>The answer to one step.</summary>
/// <param name="Value">
/// For a stored step, the new version or term; 0 when the entities must load theirs. For a refusal by a unique index, the id of that.
/// For any other refusal, the number of the part.
/// </param>
internal readonly record struct StepResult(CommitResult Result, long Value = 0)
{
    public bool IsStored => Result is CommitResult.Stored;

    public bool NamesIndex => Result is CommitResult.Taken or CommitResult.Incomplete;
}

/// <summary>Applies the steps of transactions in one command. Each has its own answer, as long as that of a commit.</summary>
internal sealed class TransactionCommands
{
    private readonly ApplyContext _context;
    private readonly EntityCommits _commits;
    private readonly Intents _intents;

    public TransactionCommands(ApplyContext context)
    {
        _context = context;
        _commits = new EntityCommits(context);
        _intents = new Intents(context, _commits);
    }

    private IStateSpace State => _context.State;

    private StepResult Done => new(CommitResult.Stored, _context.Index);

    public void Apply(ref ByteReader reader, ByteWriter answer)
    {
        while (reader.Remaining > 0)
        {
            var step = (TransactionStep)reader.Byte();
            var body = new ByteReader(reader.Block());
            var (result, value) = Take(step, ref body);
            answer.Byte((byte)result);
            answer.Int64(value);
        }

        _commits.End();
    }

    private StepResult Take(TransactionStep step, ref ByteReader body) => step switch
    {
        TransactionStep.BeginTerm => BeginTerm(TermKey.Read(ref body)),
        TransactionStep.EndTerm => EndTerm(TermKey.Read(ref body), term: body.Int64()),
        TransactionStep.Commit => Accept(root: null, JournalPart.ReadAll(ref body)),
        TransactionStep.Prepare => Accept(RunRoot.Read(ref body), JournalPart.ReadAll(ref body)),
        TransactionStep.CommitAndDecide => CommitAndDecide(OpenRun.Read(ref body), JournalPart.ReadAll(ref body)),
        TransactionStep.Decide => Decide(OpenRun.Read(ref body)),
        TransactionStep.Settle => Settle(RunRoot.Read(ref body)),
        TransactionStep.StoreIntents => new StepResult(CommitResult.Stored, _intents.Store(run: body.Int64())),
        TransactionStep.DropIntents => Drop(run: body.Int64()),
        TransactionStep.ForgetDecision => Forget(RunRoot.Read(ref body)),
        _ => throw new CommandRejectedException($"{step:D} is not a step of a transaction in this version"),
    };

    private StepResult BeginTerm(TermKey shard)
    {
        State.Put(TransactionRows.ClassKey(shard.Type), []);
        State.Put(TransactionRows.KeyOf(shard), Cells.BytesOf(_context.Index));
        return Done;
    }

    private StepResult EndTerm(TermKey shard, long term)
    {
        if (TransactionRows.TermOf(State, shard) == term)
            State.Delete(TransactionRows.KeyOf(shard));
        return Done;
    }

    /// <param name="root">Null stores the drafts at once.</param>
    private StepResult Accept(RunRoot? root, List<JournalPart> parts)
    {
        var commits = parts.ConvertAll(part => part.Draft is null ? null : EntityCommit.Decode(Uploads.Read(State, part.Draft.Commit)));
        var staged = commits.ConvertAll(commit => commit is null ? null : _commits.Stage(commit));
        var refusal = FindOutdated(parts) ?? FindRefused(staged);
        foreach (var (part, commit) in parts.Zip(staged).Where(each => each.Second is not null))
        {
            if (refusal is not null)
                _commits.DropParts(commit!.Commit);
            else if (root is null)
                _commits.Store(commit!.Refreshed());
            else
                _intents.Add(root, commit!, part.Draft!.Commit);
            Uploads.Drop(State, part.Draft!.Commit.Upload);      // that of an intent is no longer open, and stays
        }

        if (refusal is null && root is not null)
            _intents.List(new OpenRun(root, [.. parts.Select(part => part.PersistenceId)]));
        return refusal ?? Done;
    }

    // This comes first, because a refusal of outdated drafts must not reach a caller.
    private StepResult? FindOutdated(List<JournalPart> parts)
    {
        foreach (var (number, part) in parts.Index())
        {
            if (!TransactionRows.IsCurrent(State, part))
                return new StepResult(CommitResult.Fenced, number);
            if (part.Draft is { } draft && TransactionRows.TermOf(State, draft.Shard) != draft.Term)
                return new StepResult(CommitResult.TermEnded, number);
        }

        return null;
    }

    private StepResult? FindRefused(List<StagedCommit?> commits)
    {
        HashSet<(long Index, string Key)> gained = [];
        foreach (var (number, staged) in commits.Index().Where(each => each.Item is not null))
        {
            var (result, index) = _commits.Check(staged!);
            var refusal = new StepResult(result, index);
            if (!refusal.IsStored)
                return refusal.NamesIndex ? refusal : refusal with { Value = number };
            foreach (var rows in staged!.Commit.Indexes)
            {
                if (rows.Rows.Exists(row => row.IsGained && !gained.Add((rows.Index, Convert.ToBase64String(row.Key)))))
                    return new StepResult(CommitResult.Taken, rows.Index);
            }
        }

        return null;
    }

    private StepResult CommitAndDecide(OpenRun decision, List<JournalPart> parts)
    {
        var result = Accept(root: null, parts);
        if (result.IsStored)
            State.Put(TransactionRows.DecisionKey(decision.Root), decision.Encode());
        return result;
    }

    private StepResult Decide(OpenRun decision)
    {
        if (!HasIntent(decision.Root))
            return new StepResult(CommitResult.Aborted);
        State.Put(TransactionRows.DecisionKey(decision.Root), decision.Encode());
        return new StepResult(CommitResult.Stored, _intents.Store(decision.Root.Run));
    }

    // It never waits for the intent of another run, because that one may wait for this one.
    private StepResult Settle(RunRoot root)
    {
        if (State.Get(TransactionRows.DecisionKey(root)) is not null)
            return Done;
        var space = TransactionRows.SpaceOf(_context, root.PersistenceId);
        if (HasIntent(root))
            _intents.Drop(root.Run);
        else if (EntityHead.In(space) is var head && head.Version == root.Version)
            head.Advance(space);
        return new StepResult(CommitResult.Aborted);
    }

    private bool HasIntent(RunRoot root) =>
        TransactionRows.IntentIn(TransactionRows.SpaceOf(_context, root.PersistenceId))?.Root.Run == root.Run;

    private StepResult Drop(long run)
    {
        _intents.Drop(run);
        return Done;
    }

    private StepResult Forget(RunRoot root)
    {
        State.Delete(TransactionRows.DecisionKey(root));
        return Done;
    }
}
