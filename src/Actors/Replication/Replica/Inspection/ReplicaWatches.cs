using Akka.Actor;

namespace Actors.Replication;

/// <summary>Sends the changes of a replica to watches. Those on its node subscribe, and those on other nodes ask by long polls.</summary>
internal sealed class ReplicaWatches(ReplicaContext context, Applier applier, IProtocolStatus protocol)
{
    private readonly Questions _polls = new(applier.Events);

    public Watchers Local { get; } = new(applier.Events);

    public void OnApplied()
    {
        Local.Push();
        AnswerPolls();
        applier.Events.Trim();
    }

    public void OnPoll(AskChanges m)
    {
        if (AnswerAtOnce(m) is { } answer)
        {
            context.Reply(m.ReplyTo, answer);
            return;
        }

        _polls.Add(m, context.Now);
        AnswerPolls();
        if (!context.Timers.IsTimerActive(nameof(PollsDue)))
            context.Timers.StartPeriodicTimer(nameof(PollsDue), new PollsDue(), Questions.LongestWait);
    }

    public void OnPollsDue()
    {
        if (protocol.KnownLeader.IsNone)
            _polls.TakeAll().ForEach(poll => context.Reply(poll.ReplyTo, Changes.Elsewhere(poll)));
        AnswerPolls();
        if (_polls.IsEmpty)
            context.Timers.Cancel(nameof(PollsDue));
    }

    private Changes? AnswerAtOnce(AskChanges m)
    {
        if (protocol.KnownLeader.IsNone)
            return Changes.Elsewhere(m);
        if (m.Seen.After <= applier.Revision)
            return null;
        if (!protocol.HasLatest)
            return Changes.Elsewhere(m);

        // The watch has seen changes that were lost since.
        return new Changes(m.Group, m.Number, 0, new EventCursor(applier.Revision, 0), []) { From = m.Seen };
    }

    private void AnswerPolls()
    {
        if (_polls.IsEmpty)
            return;
        foreach (var (poll, answer) in _polls.TakeAnswers(applier.Revision, context.Now))
            context.Reply(poll.ReplyTo, answer);
    }

    public sealed record PollsDue : INoSerializationVerificationNeeded;
}
