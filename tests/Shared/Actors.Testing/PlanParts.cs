using System.Reflection;
using System.Text.Json.Serialization;
using Actors.Hosting;
using Actors.Hosting.Clients;
using Actors.Persistence;
using Actors.Persistence.Projections;
using Actors.Replication;
using Akka.Hosting;

namespace Actors.Testing;

/// <summary>Single features of a node's plan, for a test or benchmark of one part. A user's program calls <c>AddReplication</c>.</summary>
/// <remarks>Each reads only what the builder has so far, so the node comes after the remoting, and the journal after the node.</remarks>
internal static class PlanParts
{
    public static AkkaConfigurationBuilder WithNodePart(this AkkaConfigurationBuilder akka, ReplicationOptions options)
    {
        options.HasOwnTls = Listening.HasTls(akka.Hocon());
        return akka.WithFeatures(
            options.IsClientNode ? [new ClientFeature(options.ValidatedClient())] : new DiskNodeFeature(options.Validated()).WithParts());
    }

    public static AkkaConfigurationBuilder WithNodePart(this AkkaConfigurationBuilder akka, Action<ReplicationOptions> configure)
    {
        var options = new ReplicationOptions();
        configure(options);
        return akka.WithNodePart(options);
    }

    public static AkkaConfigurationBuilder WithJournalPart(
        this AkkaConfigurationBuilder akka, Func<GroupSettings, GroupSettings>? group = null) =>
        akka.WithFeatures(new JournalFeature(group, keepsShardingStore: false));

    public static AkkaConfigurationBuilder WithProjectionPart<T>(
        this AkkaConfigurationBuilder akka, string name, Source source, ProjectionSettings? settings = null) where T : class, IProjection =>
        akka.WithFeatures(new ProjectionFeature<T>(name, source, settings));

    /// <summary>Names the types that <typeparamref name="TList"/> lists. With <c>[Name]</c>, an assembly has only one release.</summary>
    public static AkkaConfigurationBuilder WithNamesOf<TList>(this AkkaConfigurationBuilder akka, Action<NamedTypeOptions>? with = null)
    {
        var options = new NamedTypeOptions();
        with?.Invoke(options);
        var listed = typeof(TList).GetCustomAttributes<JsonDerivedTypeAttribute>(inherit: false)
            .Select(each => ($"{each.TypeDiscriminator}", Type: each.DerivedType)).ToList();
        return akka.WithDeclaredTypes(listed, [typeof(TList), .. listed.Select(each => each.Type)], options);
    }
}
