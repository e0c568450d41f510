using Actors.Membership;
using Akka.Actor;

namespace Actors.Replication;

/// <summary>Passes the requests of one outside client on to a group that has moved to nodes which the client may not know.</summary>
/// <remarks>To the client, this node seems to lead the group. Sessions and runs pass unchanged, so no command is applied twice.</remarks>
internal sealed class RequestRelay(ReplicationEnvironment environment, GroupId group, string client) : UntypedActor
{
    private static readonly TimeSpan Silence = TimeSpan.FromMilliseconds(500);

    private readonly string _address = environment.Peers.AddressOf(Context.Self);
    private NodeId _target;
    private NodeId _named;          // the last target that the client was told of
    private TimeSpan? _askedAt;     // of the first request since the last answer

    public static Props Props(ReplicationEnvironment environment, GroupId group, string client) =>
        LocalProps.Create(() => new RequestRelay(environment, group, client)).WithDispatcher(ActorsConfig.RelayDispatcher);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Requests m: Ask(m with { ReplyTo = _address }); break;
            case AskChanges m: Ask(m with { ReplyTo = _address }); break;
            case Replies m: OnReplies(m); break;
            case Redirect m: OnRedirect(m); break;
            case Changes m: OnChanges(m); break;
            default: Unhandled(message); break;
        }
    }

    private void OnReplies(Replies m)
    {
        var run = m.From == _target ? m.Run : 0;
        if (m.Items is [var reply] && AnswerOffer.In(reply.Result, m.From) is { } offer)
            m = m with { Items = [reply with { Result = (offer with { Via = environment.Node }).ToResult(reply.Result.Index) }] };
        _askedAt = null;
        LargeAnswer.Send(m with { From = environment.Node, Run = run, ReadsHere = false }, client, environment.Peers, Context.Parent);
        if (_target == _named || _target == environment.Node)
            return;

        // A client that knows the target goes there. Any other one tries its next node, and stays when that has named the target before.
        _named = _target;
        Answer(new Redirect(m.Group, environment.Node, _target, 0, false) { Run = run });
    }

    private void OnRedirect(Redirect m)
    {
        if (m.From == _target)
            _target = m.Primary.IsNone ? NextHolder() : m.Primary;
        Answer(m with { From = environment.Node, Primary = environment.Node, NoQuorum = false });
    }

    private void OnChanges(Changes m)
    {
        if (m.IsElsewhere)
            _target = NextHolder();
        Answer(m);
    }

    private void Ask(ReplicationMessage request)
    {
        if (_target.IsNone || environment.Clock.Elapsed - _askedAt > Silence)
            (_target, _askedAt) = (NextHolder(), null);
        _askedAt ??= environment.Clock.Elapsed;
        environment.Peers.Replica(_target, group).Tell(request, ActorRefs.NoSender);
    }

    private void Answer(ReplicationMessage answer)
    {
        _askedAt = null;
        environment.Peers.Client(client).Tell(answer, ActorRefs.NoSender);
    }

    private NodeId NextHolder()
    {
        var holders = environment.Root!.HoldersOf(group) ?? environment.Nodes;
        if (_target.IsNone && holders.Contains(environment.Node))
            return environment.Node;        // its replica knows the leader, and any other node may be down
        return holders.FirstOrDefault(node => node.CompareTo(_target) > 0, holders[0]);
    }
}
