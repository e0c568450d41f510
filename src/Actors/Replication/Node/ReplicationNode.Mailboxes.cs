using Actors.Membership;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication;

/// <summary>Node → replica: requests that count in <see cref="RequestBudget.Mailboxes"/> until the replica takes them.</summary>
internal sealed record CountedRequests(Requests Requests, RequestBudget.Account Account, long Bytes) : INoSerializationVerificationNeeded
{
    /// <summary>Releases the bytes of counted requests, and returns the requests. Returns any other message as it is.</summary>
    public static object Unwrap(object message)
    {
        if (message is not CountedRequests counted)
            return message;
        counted.Account.Release(counted.Bytes);
        return counted.Requests;
    }
}

// Bounds the requests that wait for busy replicas.
internal sealed partial class ReplicationNode
{
    private readonly Dictionary<IActorRef, RequestBudget.Account> _mailboxes = [];

    private void BoundMailbox(GroupId group)
    {
        if (_environment.RequestBudget?.Mailboxes.Open(group) is { } account)
            _mailboxes[_replicas[group]] = account;
    }

    // Only the replica may refuse a command, because it may have ordered a copy. So a message without room is lost, and is sent again.
    private void PassRequests(Requests m, IActorRef replica)
    {
        if (!_mailboxes.TryGetValue(replica, out var account))
        {
            replica.Tell(m, ActorRefs.NoSender);
            return;
        }

        if (!account.HasRoom)
        {
            _logger.Debug("[{0}] dropped requests of {1}, because too many wait for the replica", m.Group, m.ReplyTo);
            return;
        }

        var bytes = m.Items.Sum(request => request.Payload.Length + RequestBudget.Overhead);
        account.Take(bytes);
        replica.Tell(new CountedRequests(m, account, bytes), ActorRefs.NoSender);
    }

    private void ReleaseMailbox(IActorRef stopped)
    {
        if (_mailboxes.Remove(stopped, out var account))
            account.ReleaseAll();
    }
}
