using Actors.Hosting;
using Actors.Replication;
using Actors.Sharding;
using Actors.Typed;
using Microsoft.Extensions.DependencyInjection;

namespace Actors;

/// <summary>Adds the groups and keyspaces of one class of state machine. The services create its instances.</summary>
internal class HostedMachines<TMachine> where TMachine : class, IStateMachine
{
    /// <summary>For a typed state machine, it also adds the typed client.</summary>
    public static HostedMachines<TMachine> Instance { get; } = Create();

    public virtual void AddGroup(
        ReplicationOptions node, IServiceProvider services, string name, Func<GroupSettings, GroupSettings>? with) =>
        node.AddGroup(name, Factory(services), with);

    public virtual void AddKeyspace(
        ReplicationOptions node, IServiceProvider services, string name, Func<KeyspaceSettings, KeyspaceSettings>? with) =>
        node.AddKeyspace(name, Factory(services), with);

    protected static Func<TMachine> Factory(IServiceProvider services) => () => ActivatorUtilities.CreateInstance<TMachine>(services);

    private static HostedMachines<TMachine> Create()
    {
        for (var type = typeof(TMachine); type is not null; type = type.BaseType)
        {
            if (!type.IsGenericType || type.GetGenericTypeDefinition() != typeof(StateMachine<,>))
                continue;
            var typed = typeof(HostedMachines<,,>).MakeGenericType([typeof(TMachine), .. type.GenericTypeArguments]);
            return (HostedMachines<TMachine>)Activator.CreateInstance(typed)!;
        }

        return new HostedMachines<TMachine>();
    }
}

internal sealed class HostedMachines<TMachine, TCommand, TReply> : HostedMachines<TMachine> where TMachine : StateMachine<TCommand, TReply>
{
    public override void AddGroup(
        ReplicationOptions node, IServiceProvider services, string name, Func<GroupSettings, GroupSettings>? with) =>
        node.AddGroup<TMachine, TCommand, TReply>(name, Factory(services), with);

    public override void AddKeyspace(
        ReplicationOptions node, IServiceProvider services, string name, Func<KeyspaceSettings, KeyspaceSettings>? with) =>
        node.AddKeyspace<TMachine, TCommand, TReply>(name, Factory(services), with);
}
