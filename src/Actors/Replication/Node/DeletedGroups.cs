using Actors.Replication.Client;
using Actors.Replication.Operations;
using Akka.Actor;

namespace Actors.Replication;

/// <summary>Takes the place of the clients and replicas of all deleted groups on a node, and refuses each call at once.</summary>
internal sealed class DeletedGroups(ReplicationEnvironment environment) : UntypedActor
{
    private static readonly string Why = Applier.Deleted.Text;

    private static readonly GroupReply Refusal = new(Outcome.Failed, default, 0, default, Why);

    public static Props Props(ReplicationEnvironment environment) => LocalProps.Create(() => new DeletedGroups(environment));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Submit m: m.Complete(Refusal); break;
            case Query m: m.Complete(Refusal); break;
            case CollectStatus m: m.Complete([]); break;
            case Transfer m: m.Complete(Why); break;
            case ChangeMembers m: m.Complete(Why); break;
            case ChangeMode m: m.Complete(Why); break;
            case ContinueFrom m: m.Complete(Why); break;
            case AcceptLoss m: m.Complete(Why); break;
            case Freeze m: m.Refuse(Why); break;
            case AskRevision m: m.Complete(long.MaxValue); break;
            case Subscribe m: m.Writer.TryComplete(GroupOperator.Refused(Why)); break;
            case Requests m: Refuse(m); break;
            case AskChanges m: End(m); break;
        }
    }

    // Unavailable refuses only this copy of a request. Another copy may have reached a later generation that this node does not know yet.
    private void Refuse(Requests m)
    {
        var replies = m.Items.Select(item => new Reply(item.Kind, item.Sequence, m.Session, 0, new(Outcome.Unavailable, default, 0, Why)));
        foreach (var part in replies.Chunk(GroupSettings.MaxBatchBytes / 128))
            environment.Peers.Client(m.ReplyTo).Tell(new Replies(m.Group, environment.Node, m.Number, part), ActorRefs.NoSender);
    }

    // A watch that has begun ends as if its changes were compacted.
    private void End(AskChanges m) => environment.Peers.Client(m.ReplyTo).Tell(
        m.Seen == EventCursor.Present ? Changes.Elsewhere(m)
        : new Changes(m.Group, m.Number, m.Seen.After + 1, m.Seen, []) { From = m.Seen },
        ActorRefs.NoSender);
}
