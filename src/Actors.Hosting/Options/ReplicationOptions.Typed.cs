using Actors.Replication;
using Actors.Sharding;
using Actors.Typed;
using Akka.Configuration;

namespace Actors.Hosting;

// The groups and keyspaces that the application gets from its services.
public sealed partial class ReplicationOptions
{
    /// <summary>Adds a group with a typed state machine. The services then have <see cref="TypedGroup{TCommand, TReply}"/>.</summary>
    /// <exception cref="ConfigurationException">Another group has the same types.</exception>
    public void AddGroup<TMachine, TCommand, TReply>(string name, Func<GroupSettings, GroupSettings>? with = null)
        where TMachine : StateMachine<TCommand, TReply>, new() => AddGroup<TMachine, TCommand, TReply>(name, () => new(), with);

    /// <summary>Adds a group with a typed state machine that needs arguments.</summary>
    /// <exception cref="ConfigurationException">Another group has the same types.</exception>
    public void AddGroup<TMachine, TCommand, TReply>(
        string name, Func<TMachine> stateMachine, Func<GroupSettings, GroupSettings>? with = null)
        where TMachine : StateMachine<TCommand, TReply>
    {
        AddKey(typeof(TypedGroup<TCommand, TReply>), "group", new KeyedGroup(name, () => stateMachine().ClientCodec));
        AddGroup(name, stateMachine, with);
    }

    /// <summary>Adds a keyspace with a typed state machine. The services then have <see cref="TypedKeyspace{TCommand, TReply}"/>.</summary>
    /// <exception cref="ConfigurationException">Another keyspace has the same types.</exception>
    public void AddKeyspace<TMachine, TCommand, TReply>(string name, Func<KeyspaceSettings, KeyspaceSettings>? with = null)
        where TMachine : StateMachine<TCommand, TReply>, new() => AddKeyspace<TMachine, TCommand, TReply>(name, () => new(), with);

    /// <summary>Adds a keyspace with a typed state machine that needs arguments.</summary>
    /// <exception cref="ConfigurationException">Another keyspace has the same types.</exception>
    public void AddKeyspace<TMachine, TCommand, TReply>(
        string name, Func<TMachine> stateMachine, Func<KeyspaceSettings, KeyspaceSettings>? with = null)
        where TMachine : StateMachine<TCommand, TReply>
    {
        AddKey(typeof(TypedKeyspace<TCommand, TReply>), "keyspace", new KeyedGroup(name, () => stateMachine().ClientCodec));
        AddKeyspace(name, stateMachine, with);
    }

    private void AddKey(Type key, string kind, KeyedGroup added)
    {
        if (!GroupKeys.TryAdd(key, added))
        {
            throw new ConfigurationException($"actors.{kind}s.{added.Name}: the key {KeyedGroup.TextOf(key)} belongs to "
                + $"{kind} '{GroupKeys[key].Name}': give each {kind} its own type");
        }
    }
}
