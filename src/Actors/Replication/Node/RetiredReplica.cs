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
        => LocalProps.Create(() => new RetiredReplica(environment, group, fault));

    /// <summary>The status of a replica that is out of service.</summary>
    public static ReplicaStatus StatusOf(ReplicationEnvironment environment, GroupId group, string fault, ReplicaCondition cause = default)
    {
        var line = environment.DiskFault is [_, ..] ofDisk ? $"{fault}; {ofDisk}" : fault;
        return new(group, environment.Node, ReplicaRole.OutOfService, default, 0, 0, 0, default, [], [], line, environment.Labels)
        {
            Space = environment.Volume?.Space,
            SyncTime = environment.Syncs.At(environment.Clock.Elapsed)?.Median,
            Conditions = environment.DiskCondition | cause,
            HighestLevel = environment.LevelKnown,
        };
    }

    protected override void PreStart() => _meter.Role(ReplicaRole.OutOfService, default);

    protected override void PostStop() => _meter.End();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case StatusRequest m:
                environment.Peers.Client(m.ReplyTo).Tell(new StatusReply(group, m.Number, StatusOf(environment, group, fault)));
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
