using Actors.Membership;
using Akka.Actor;

namespace Actors.Replication.Client;

/// <summary>Requests that do not go to the state machine: the status of the replicas, and an operator's requests to the primary.</summary>
internal sealed partial class GroupClient
{
    private readonly Dictionary<long, StatusCall> _statusCalls = [];
    private IReadOnlyList<NodeId> _asked;       // see NodesChanged
    private (long Number, Action<string> Complete) _operatorRequest;      // the operator's request that is under way

    private void OnCollectStatus(CollectStatus m)
    {
        var number = _nextRead++;
        _statusCalls.Add(number, new StatusCall(m, Now + m.Timeout));
        AskForStatus(number, m.AsksAll ? _nodes : _asked);
        TickWhileBusy();
    }

    private void AskForStatus(long number, IEnumerable<NodeId> nodes)
    {
        foreach (var node in nodes.Where(_statusCalls[number].Asked.Add))
            _peers.Replica(node, _group).Tell(new StatusRequest(_group, _address, number), ActorRefs.NoSender);
    }

    private void OnStatusReply(StatusReply m)
    {
        if (!_statusCalls.TryGetValue(m.Number, out var call))
            return;
        call.Replies[m.Status.Node] = m.Status with { Group = _group.Name, RoundTrip = Now - (call.Deadline - call.Request.Timeout) };
        AskForStatus(m.Number, m.Status.Nodes.Where(_nodes.Contains));
        if (call.Replies.Count == call.Asked.Count)
            CompleteStatus(m.Number, call);
    }

    private void CompleteStatus(long number, StatusCall call)
    {
        _statusCalls.Remove(number);
        call.Request.Complete([.. call.Replies.Values]);
    }

    private void AskPrimary(NodeId primary, Action<string> complete, Func<long, ReplicationMessage> request)
    {
        var number = _nextRead++;
        _operatorRequest.Complete?.Invoke(Operations.GroupOperator.Replaced);
        _operatorRequest = (number, complete);
        _peers.Replica(primary, _group).Tell(request(number), ActorRefs.NoSender);
    }

    private void OnOperatorReply(OperatorReply m)
    {
        if (m.Number != _operatorRequest.Number)
            return;
        _operatorRequest.Complete?.Invoke(m.Refusal);
        _operatorRequest = default;
    }

    private sealed record StatusCall(CollectStatus Request, TimeSpan Deadline)
    {
        public HashSet<NodeId> Asked { get; } = [];

        public SortedDictionary<NodeId, ReplicaStatus> Replies { get; } = [];
    }
}
