using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Akka.Actor;

namespace Actors.Swarms;

/// <summary>The links of a client, on which a late copy of a refused command can arrive just when its range has come back.</summary>
/// <remarks>
/// A replica drops a client's late messages by their numbers, so a real copy gets through only at another primary. Random faults seldom arrange that. The echo has another return address instead,
/// so only the session can stop it.
/// </remarks>
/// <param name="context">The client's node.</param>
internal sealed class EchoingPeers(SimNodeContext context) : IPeers
{
    private readonly Dictionary<ReadOnlyMemory<byte>, (IActorRef Replica, Requests Message)> _sent = [];     // by the memory of the command, not by its content
    private readonly Dictionary<GroupId, (IActorRef Replica, Requests Message)> _refused = [];
    private long _echoes;

    /// <summary>Changes a message to the client actor so that the refusal of its command is noted.</summary>
    public object Watched(object message) =>
        message is ForClient { Message: Submit submit } m ? m with { Message = Watched(submit) } : message;

    private Submit Watched(Submit submit) => submit with
    {
        Complete = reply =>
        {
            if (_sent.Remove(submit.Command, out var sent) && reply.Outcome is Outcome.Elsewhere)
                _refused[sent.Message.Group] = sent;
            submit.Complete(reply);
        },
    };

    /// <summary>Sends the last command again that <paramref name="group"/> has refused because the range was elsewhere.</summary>
    public void Echo(GroupId group)
    {
        if (_refused.TryGetValue(group, out var last))
            context.After(TimeSpan.Zero, () => last.Replica.Tell(last.Message with { ReplyTo = $"{context.Id}/echo", Number = ++_echoes }, ActorRefs.NoSender));
    }

    public IActorRef Replica(NodeId node, GroupId group) => new Link(this, (IInternalActorRef)context.Peers.Replica(node, group));

    public IActorRef Participant(NodeId node, GroupId group) => context.Peers.Participant(node, group);

    public IActorRef Client(string address) => context.Peers.Client(address);

    public string AddressOf(IActorRef local) => context.Peers.AddressOf(local);

    int IPeers.MaxMessageBytes(string address) => context.Peers.MaxMessageBytes(address);

    private sealed class Link(EchoingPeers peers, IInternalActorRef replica) : MinimalActorRef
    {
        public override ActorPath Path => replica.Path;

        public override IActorRefProvider Provider => replica.Provider;

        protected override void TellInternal(object message, IActorRef sender)
        {
            if (message is Requests requests)
            {
                foreach (var command in requests.Items.Where(request => request.Kind is RequestKind.Command))
                    peers._sent[command.Payload] = (replica, requests with { Items = [command] });
            }

            replica.Tell(message, sender);
        }
    }
}
