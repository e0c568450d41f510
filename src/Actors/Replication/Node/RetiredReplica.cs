using Actors.Membership;
using Actors.Replication.Operations;
using Akka.Actor;

namespace Actors.Replication;

/// <summary>Takes the place of a replica that is out of service. It reports the reason and sends clients elsewhere. It does not vote or acknowledge entries.</summary>
internal sealed class RetiredReplica(ReplicationEnvironment environment, GroupId group, string fault) : UntypedActor
{
    private readonly ReplicaMeter _meter = new(group, environment.Node);

    private string Refusal => $"the replica on {environment.Node} is out of service: {fault}";

    public static Props Props(ReplicationEnvironment environment, GroupId group, string fault)
        => Akka.Actor.Props.Create(() => new RetiredReplica(environment, group, fault));

    protected override void PreStart() => _meter.Role(ReplicaRole.OutOfService, default);

    protected override void PostStop() => _meter.End();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case StatusRequest m:
                var status = new ReplicaStatus(group, environment.Node, ReplicaRole.OutOfService, default, 0, 0, 0, default, [], [], fault, environment.Labels);
                status = status with { Conditions = environment.DiskCondition, HighestLevel = environment.LevelKnown };
                if (environment.DiskFault is [_, ..] ofDisk)
                    status = status with { Fault = $"{fault}; {ofDisk}" };
                environment.Peers.Client(m.ReplyTo).Tell(new StatusReply(group, m.Number, status));
                break;
            case Subscribe m:
                m.Writer.TryComplete();
                break;
            case AskRevision m:
                m.Complete(long.MaxValue);
                break;
            case AcceptLoss m:
                m.Complete(Refusal);
                break;
            case Freeze m:
                m.Refuse(Refusal);
                break;
            case AskChanges m:
                environment.Peers.Client(m.ReplyTo).Tell(Changes.Elsewhere(m));
                break;
            case Requests m:
                environment.Peers.Client(m.ReplyTo).Tell(new Redirect(group, environment.Node, default, 0, false));
                break;
        }
    }
}
