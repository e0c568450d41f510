using Actors.Persistence.EntityStore;
using Akka.Actor;
using Akka.Event;

namespace Actors.EntityRuntime;

/// <summary>Moves the <c>Tell</c>s that a stopping entity has not reached into its inbox, where its next instance finds them.</summary>
internal sealed class WaitingTells(StoredEntity entity)
{
    /// <summary>How long a stopping entity still runs its <c>Tell</c>s itself. A shutdown gives its whole region 10 s.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(2);

    /// <summary>How long a shutdown waits for a handler. The rest of its time is for the move.</summary>
    public static readonly TimeSpan HandlerLimit = TimeSpan.FromSeconds(7);

    /// <summary>A commit must fit one command of the journal.</summary>
    private const int MaxCommitBytes = 60 << 10;

    /// <summary>A <c>Tell</c> keeps its place in the order, so no erasure before it drops it.</summary>
    private static readonly PayloadStamp Lasting = new(Context: "", Erasure: long.MaxValue);

    private List<Parcel> _taken = [];
    private int _turnsToWait;
    private RequestId? _firstId;

    public bool HaveMoved { get; private set; }

    /// <summary>True when the shutdown has ended the handler of a <c>Tell</c>. No further one can run here.</summary>
    public bool WasCutOff { get; private set; }

    /// <summary>For the first <c>Tell</c> of the stash. It keeps its id, so that the asks of its handler count once.</summary>
    public void NoteCutOff(RequestId id)
    {
        WasCutOff = true;
        _firstId = id;
        _turnsToWait = 0;
    }

    /// <summary>Empties the stash if it has <c>Tell</c>s that can all move. Its asks must then repeat, at the next instance.</summary>
    /// <param name="hasEarlierTells">True when the inbox may have some already, so that even asks alone cannot run.</param>
    public bool TryTake(IStash stash, bool hasEarlierTells)
    {
        if (stash.IsEmpty || --_turnsToWait > 0)
            return false;
        List<Envelope> waiting = [.. stash.ClearStash()];
        List<Parcel?> tells = [.. waiting.Where(IsTell).Select(tell => ParcelOf(tell.Message))];
        var mustRunSome = tells.Contains(null) && !WasCutOff;
        if (mustRunSome || (tells.Count == 0 && !hasEarlierTells))
        {
            _turnsToWait = tells.Count == 0 ? waiting.Count : tells.LastIndexOf(null) + 1;
            stash.Prepend(waiting);
            return false;
        }

        foreach (var ask in waiting.Where(IsAsk))
            Refuse(ask);
        if (tells is [{ } first, ..])
            tells[0] = first with { FirstId = _firstId };
        _firstId = null;
        _taken = [.. tells.OfType<Parcel>()];
        if (_taken.Count < tells.Count)
            WarnOfLoss(tells.Count - _taken.Count, $"an inbox takes only a named message of up to {MaxCommitBytes} bytes");
        HaveMoved = true;
        return true;
    }

    /// <summary>Never throws.</summary>
    public async ValueTask StoreAsync()
    {
        try
        {
            while (_taken.Count > 0)
                _taken.RemoveRange(0, await StoreFirstAsync().ConfigureAwait(false));
        }
        catch (Exception e)
        {
            WarnOfLoss(_taken.Count, e.Message);
        }
    }

    private static bool IsAsk(Envelope envelope) => envelope.Message is EntityRequest || envelope.Sender is AskSender;

    private static bool IsTell(Envelope envelope) => !IsAsk(envelope) && envelope.Message is not InboxStep;

    private void WarnOfLoss(int count, string reason) =>
        entity.Host.Log.Warning("{0} stops, and {1} of its Tells may be lost: {2}", entity.Name, count, reason);

    private void Refuse(Envelope ask)
    {
        var retry = EntityAnswer.Of(AnswerKind.Retry, "it stops, and its next instance has earlier messages");
        object answer = ask.Message is EntityRequest ? retry : new Status.Failure(retry.FailureOf(entity.Name, ask.Message));
        ask.Sender.Tell(answer, ActorRefs.NoSender);
    }

    /// <summary>Null for a message that no commit can take.</summary>
    private Parcel? ParcelOf(object message)
    {
        try
        {
            var bytes = entity.Host.Messages.Write(message);
            entity.Host.Messages.NoteWaiting(bytes);
            return bytes.Length <= MaxCommitBytes ? new Parcel(ParcelKind.Tell, Lasting.AddTo(bytes)) : null;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null;
        }
    }

    /// <summary>Returns how many are stored. That is none when the commit is fenced.</summary>
    private async Task<int> StoreFirstAsync()
    {
        if (!entity.IsLoaded)
            await entity.LoadAsync().ConfigureAwait(false);
        var changes = entity.NewCommit(span: null, CallerContext.Empty);
        var parcels = changes.Commit.Messages;
        var nobody = EntityAddress.None with { Group = entity.Address.Group };
        var bytes = 0;
        foreach (var tell in _taken)
        {
            var parcel = tell with { From = nobody, To = entity.Address };
            bytes += parcel.Encode().Length + sizeof(long);
            if (bytes > MaxCommitBytes && parcels.Count > 0)
                break;
            parcels.Add(parcel);
        }

        return await entity.TryCommitAsync(changes).ConfigureAwait(false) ? parcels.Count : 0;
    }
}
