using Akka.Actor;

namespace Actors.Replication;

/// <summary>A replica sends its changes to the watches on nodes without a replica.</summary>
internal abstract partial class Replica
{
    /// <summary>True when no other replica has applied more entries.</summary>
    protected virtual bool HasLatest => IsLeading && MayAnswerReads;

    private void OnAskChanges(AskChanges m)
    {
        var isAhead = m.Seen.After > _applier.Revision;
        var answer = KnownLeader.IsNone || (isAhead && !HasLatest) ? Changes.Elsewhere(m)
            : isAhead ? new Changes(m.Group, m.Number, 0, new EventCursor(_applier.Revision, 0), []) { From = m.Seen }      // the watch has seen changes that were lost since
            : null;
        if (answer is not null)
        {
            Reply(m.ReplyTo, answer);
            return;
        }

        _questions.Add(m, Now);
        AnswerQuestions();
        if (!Timers.IsTimerActive(QuestionsDue.Instance))
            Timers.StartPeriodicTimer(QuestionsDue.Instance, QuestionsDue.Instance, Questions.LongestWait);
    }

    private void AnswerQuestions()
    {
        if (_questions.IsEmpty)
            return;
        foreach (var (question, answer) in _questions.TakeAnswers(_applier.Revision, Now))
            Reply(question.ReplyTo, answer);
    }

    private void OnQuestionsDue()
    {
        if (KnownLeader.IsNone)
            _questions.TakeAll().ForEach(question => Reply(question.ReplyTo, Changes.Elsewhere(question)));
        AnswerQuestions();
        if (_questions.IsEmpty)
            Timers.Cancel(QuestionsDue.Instance);
    }

    private sealed class QuestionsDue : INoSerializationVerificationNeeded
    {
        public static readonly QuestionsDue Instance = new();
    }
}
