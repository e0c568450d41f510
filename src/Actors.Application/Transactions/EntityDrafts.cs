using Actors.EntityRuntime;
using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Persistence.TransactionStore;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Wire;
using Akka.Actor;
using Akka.Event;

namespace Actors.Transactions;

/// <summary>Passes the mailbox of an entity, which lets it through only under the entity's lease.</summary>
internal sealed class TermCheck(long term)
    : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), INoSerializationVerificationNeeded, IDeadLetterSuppression
{
    public long Term => term;
}

/// <summary>Makes the parts of one instance of an entity, so that no draft is stored behind the back of a later instance.</summary>
internal sealed class EntityDrafts(StoredEntity entity)
{
    /// <summary>A larger draft waits in the journal, so that many fit into one answer.</summary>
    private const int MaxInlineBytes = 8 << 10;

    private readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The last term that was stored while this instance still had its lease. So each successor sees it.</summary>
    private long _checkedTerm;

    public EntityInstance Instance { get; } =
        new(entity.Self.Path.ToSerializationFormatWithAddress(entity.Host.System.Provider.DefaultAddress), entity.Self);

    public TransactionPart AsRead() =>
        new(new JournalPart(entity.Address.PersistenceId, entity.Head.Version, Draft: null), Instance, Turn: 0, IsHeld: false);

    /// <summary>After a failure, the entity needs a load.</summary>
    /// <inheritdoc cref="StoredEntity.TryCommitAsync" path="/exception"/>
    public async ValueTask<TransactionPart> MakeAsync(PendingCommit changes, RunInfo run, long turn, long repeatedAt = 0)
    {
        try
        {
            var bytes = new ByteWriter(512);
            (await entity.DraftAsync(changes, run.Id, repeatedAt).ConfigureAwait(false)).Write(bytes);
            var content = bytes.Length <= MaxInlineBytes
                ? new Content(Upload: 0, Parts: 0, bytes.Memory)
                : await entity.Journal.Events.SendPartsAsync(bytes.Memory).ConfigureAwait(false);
            var draft = new Draft(entity.Terms.Key, await CheckedTermAsync().ConfigureAwait(false), content);
            var read = AsRead();
            return read with { Stored = read.Stored with { Draft = draft }, Turn = turn };
        }
        catch
        {
            entity.Unload();
            throw;
        }
    }

    /// <summary>Tells those of the entities that are held.</summary>
    public void Signal(IEnumerable<TransactionPart> parts, TransactionSignal signal)
    {
        foreach (var part in parts.Where(part => part.IsHeld))
            part.Instance.Tell(signal, entity.Host.System);
    }

    /// <summary>Called by the actor.</summary>
    public void Pass(TermCheck check)
    {
        _checkedTerm = check.Term;
        check.SetResult();
    }

    /// <summary>The journal has refused this entity's part at that version.</summary>
    public void OnRefused(CommitResult refusal, long version)
    {
        if (refusal is CommitResult.TermEnded)
            entity.Terms.Abandon(entity.Address.Group, _checkedTerm);
        else if (refusal is CommitResult.Undeclared or CommitResult.Unclaimed)
            entity.Indexer?.NeedsCure = true;
        else if (version == entity.Head.Version)
            entity.Unload();
    }

    /// <param name="mayHaveDraft">True makes the next instance in this shard end the term.</param>
    public void OnStop(bool mayHaveDraft)
    {
        _stopped.TrySetResult();
        if (mayHaveDraft && _checkedTerm != 0)
            entity.Terms.Abandon(entity.Address.Group, _checkedTerm);
    }

    private async ValueTask<long> CheckedTermAsync()
    {
        var term = await entity.Terms.BeginAsync(entity.Journal.Events).ConfigureAwait(false);
        if (term == _checkedTerm)
            return term;
        var check = new TermCheck(term);
        entity.Self.Tell(check, ActorRefs.NoSender);
        await Task.WhenAny(check.Task, _stopped.Task).ConfigureAwait(false);
        return check.Task.IsCompleted ? term : throw new OperationFailedException(Outcome.Unavailable, $"{entity.Name} has stopped");
    }
}
