using Actors.Replication;
using Actors.Typed;
using Akka.Actor;

namespace Actors.Hosting.Projections;

/// <summary>A feature that adds a projection to this node's program.</summary>
internal interface IDeclaresProjection
{
    string ProjectionName { get; }

    /// <summary>True when its class can send messages, emit effects or call services outside its read model.</summary>
    bool CanSend { get; }

    static IDeclaresProjection? Find(ActorSystem system, string name) =>
        NodePlan.Of(system).Features.OfType<IDeclaresProjection>().FirstOrDefault(each => each.ProjectionName == name);

    /// <summary>Lets the group of a projection hold queries back until it has caught up. Any other group stays as it is.</summary>
    static GroupSettings MarkReadModel(ActorSystem system, GroupSettings group)
    {
        if (Find(system, group.Id.Value) is not { } projection)
            return group;
        return group with { StateMachine = Create };

        IStateMachine Create()
        {
            var machine = group.StateMachine();
            if (machine is ITypedMachine typed && projection.IsReadModel(machine))
                typed.Call.Projection = projection.ProjectionName;
            return machine;
        }
    }

    /// <summary>False for the state machine of a group that only has the name of a projection into a database or a handler.</summary>
    bool IsReadModel(IStateMachine machine);
}
