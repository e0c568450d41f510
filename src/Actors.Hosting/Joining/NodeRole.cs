using System.Text.Json;
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Akka.Hosting;

namespace Actors.Hosting;

/// <summary>The role of the nodes with disks in an Akka cluster. With it, the split brain resolver need not count client nodes.</summary>
internal static class NodeRole
{
    public const string Name = "actors-node";

    private const string Roles = "akka.cluster.roles";
    private const string Counted = "akka.cluster.split-brain-resolver.keep-majority.role";

    /// <summary><c>WithClustering</c> always adds this block. It adds the list of roles only when the application names some.</summary>
    private const string SignOfClustering = "akka.cluster.singleton";

    /// <summary>Adds the role, if the builder has its clustering already. Otherwise the list would hide the application's roles.</summary>
    public static void AddTo(AkkaConfigurationBuilder builder)
    {
        if (HasClustering(builder))
            Add(builder, Name);
    }

    public static bool HasClustering(AkkaConfigurationBuilder builder)
    {
        var config = builder.Configuration.GetOrElse(Config.Empty);
        return !config.IsEmpty && (config.HasPath(Roles) || config.HasPath(SignOfClustering));
    }

    /// <summary>Adds any role to those that the builder has.</summary>
    public static void Add(AkkaConfigurationBuilder builder, string role)
    {
        var roles = builder.Configuration.GetOrElse(Config.Empty) is { IsEmpty: false } config ? config.GetStringList(Roles, []) : [];
        builder.AddHocon($"{Roles} = {JsonSerializer.Serialize(roles.Union([role]))}", HoconAddMode.Prepend);
    }

    /// <exception cref="ConfigurationException">The resolver counts the role, and this node lacks it.</exception>
    public static void RequireIfCounted(ExtendedActorSystem system)
    {
        if (system.Provider is IClusterActorRefProvider && system.Settings.Config.GetString(Counted) == Name
            && !Cluster.Get(system).SelfRoles.Contains(Name))
        {
            throw new ConfigurationException($"{Counted} = {Name}, but this node lacks that role: add it to {Roles}");
        }
    }
}
