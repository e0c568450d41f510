using Actors.EntityRuntime;
using Akka.Actor;

namespace Actors.Transactions;

/// <summary>The asks of transactions that wait for one entity, the oldest run first. Only the actor changes it.</summary>
internal sealed class WaitingAsks(EntityAdmission admission)
{
    private readonly List<Envelope> _asks = [];
    private volatile RunInfo? _oldest;

    public bool IsEmpty => _asks.Count == 0;

    /// <summary>Any thread may ask.</summary>
    public bool HasOlderThan(RunInfo run) => _oldest?.IsOlderThan(run) is true;

    public void Add(EntityRequest ask, IActorRef sender)
    {
        // The ask of an earlier run would only hold the entity for nothing.
        var run = ask.Transaction!.Run;
        if (run.Number > 0)
            Refuse(other => other.Age == run.Age && other.Number < run.Number, EntityHold.AnswerTo(Conflict.Yielded));
        _asks.Insert(_asks.FindLastIndex(other => !run.IsOlderThan(RunOf(other))) + 1, new Envelope(ask, sender));
        OnChanged();
    }

    /// <param name="holder">Null takes the ask of any run.</param>
    public Envelope? Take(RunInfo? holder)
    {
        var place = _asks.FindIndex(ask => holder is null || RunOf(ask).Id == holder.Id);
        if (place < 0)
            return null;
        var first = _asks[place];
        _asks.RemoveAt(place);
        OnChanged();
        return first;
    }

    public void Refuse(Predicate<RunInfo> isRefused, EntityAnswer answer)
    {
        foreach (var ask in _asks.FindAll(ask => isRefused(RunOf(ask))))
        {
            admission.Leave((EntityRequest)ask.Message, ask.Sender);
            ask.Sender.Tell(answer, ActorRefs.NoSender);
        }

        _asks.RemoveAll(ask => isRefused(RunOf(ask)));
        OnChanged();
    }

    private static RunInfo RunOf(Envelope ask) => ((EntityRequest)ask.Message).Transaction!.Run;

    private void OnChanged() => _oldest = _asks is [var first, ..] ? RunOf(first) : null;
}
