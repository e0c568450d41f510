using System.Reflection;
using System.Runtime.CompilerServices;
using Actors.Hosting;
using Actors.Hosting.Configuration;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace Actors;

/// <summary>Makes an application a node. The section <c>Actors</c> of its settings decides which kind.</summary>
/// <remarks>
/// With <c>Node</c>, it is a node with a disk. With <c>Seeds</c> alone, it is a client node. With neither, it is a development node,
/// and the start fails outside the environment <c>Development</c>. A tool that only inspects the host, such as
/// <c>dotnet ef</c> or a generator of OpenAPI documents, gets an empty node in memory.
/// </remarks>
public static class ActorsHosting
{
    /// <summary>Adds an actor system with a replicated journal, for a new application.</summary>
    /// <example><code>builder.AddActors("shop", shop => shop.AddEntity&lt;Cart&gt;("carts"));</code></example>
    /// <param name="builder">The builder of a web application, or of a worker.</param>
    /// <param name="name">The name of the actor system. All nodes need the same one.</param>
    /// <param name="configure">Declares the entities, projections and groups.</param>
    /// <exception cref="ConfigurationException">
    /// The application has an actor system already. Wrong settings fail the host's start.
    /// </exception>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static TBuilder AddActors<TBuilder>(this TBuilder builder, string name, Action<ActorsBuilder>? configure = null)
        where TBuilder : IHostApplicationBuilder
    {
        return AddSystem(builder, name, new ActorsBuilder(isNewApplication: true).AddNamedTypes(Assembly.GetCallingAssembly()), configure);
    }

    /// <summary>Makes a front end a thin client: it calls entities and uses topics through the nodes, and joins no Akka cluster.</summary>
    /// <remarks>It needs only <c>Seeds</c> and <c>Tls</c> in its settings. It knows an entity by an interface with its name.</remarks>
    /// <param name="builder">The builder of a web application, or of a worker.</param>
    /// <param name="name">The name that the nodes pass to <see cref="AddActors"/>.</param>
    /// <param name="configure">Declares the topics.</param>
    /// <inheritdoc cref="AddActors" path="/exception"/>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static TBuilder AddActorsClient<TBuilder>(this TBuilder builder, string name, Action<ActorsBuilder>? configure = null)
        where TBuilder : IHostApplicationBuilder
    {
        var declared = new ActorsBuilder(isNewApplication: true) { IsThinClient = true };
        return AddSystem(builder, name, declared.AddNamedTypes(Assembly.GetCallingAssembly()), configure);
    }

    /// <summary>
    /// Adds a node and its journal to an application that calls <c>AddAkka</c>, before or after this call. The application keeps its way
    /// of joining, its serializers, its downing, its loggers and the store of its sharding.
    /// </summary>
    /// <param name="services">The services of the host.</param>
    /// <param name="configuration">The application's settings.</param>
    /// <param name="configure">Declares groups, projections and entities, and sets the switches.</param>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static IServiceCollection AddReplication(
        this IServiceCollection services, IConfiguration configuration, Action<ActorsBuilder>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(configuration);
        RequireFirst(services, nameof(AddReplication));
        var declared = new ActorsBuilder(isNewApplication: false).AddNamedTypes(Assembly.GetCallingAssembly());
        return Add(services, configuration, declared, configure);
    }

    private static TBuilder AddSystem<TBuilder>(TBuilder builder, string name, ActorsBuilder declared, Action<ActorsBuilder>? configure)
        where TBuilder : IHostApplicationBuilder
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        var call = declared.IsThinClient ? nameof(AddActorsClient) : nameof(AddActors);
        RequireFirst(builder.Services, call);
        if (builder.Services.Any(service => service.ServiceType == typeof(AkkaConfigurationBuilder)))
            throw new ConfigurationException($"{call} adds a second actor system: beside AddAkka, call AddReplication(configuration)");

        // The caller may be a library that several applications share.
        declared.Assemblies.AddIfPresent(builder.Environment.ApplicationName);
        Add(builder.Services.AddAkka(name, _ => { }), builder.Configuration, declared, configure).AddHealthChecks();
        return builder;
    }

    private static void RequireFirst(IServiceCollection services, string call)
    {
        const string Calls = "AddActors, AddActorsClient or AddReplication";
        if (services.Any(service => service.ServiceType == typeof(ActorsBuilder)))
            throw new ConfigurationException($"{call} follows another call of {Calls}: keep one, and declare everything in it");
    }

    private static IServiceCollection Add(
        IServiceCollection services, IConfiguration configuration, ActorsBuilder declared, Action<ActorsBuilder>? configure)
    {
        configure?.Invoke(declared);
        services.Add(declared.Services);
        AkkaCompletion.AddTo(services.AddSingleton(declared).AddSingleton(typeof(Entities<>)).AddSingleton(typeof(EntityIndex<>)));
        services.AddHostedService(provider => new EntityRequests(services, provider));
        if (DesignTimeTools.Current is { } tool)
            services.TryAddSingleton(DesignTimeTools.NodeFor(tool));
        if (declared.Topics.Count > 0)
            WebServerStop.AddTo(services);
        if (declared.FailureStatuses)
            FailureStatuses.AddTo(services);
        if (declared.ExactRouteValues)
            services.AddSingleton<MatcherPolicy, ExactRouteValues>();
        if (declared.HealthPath is { } path)
            HealthRoute.AddTo(services, path);
        return services.Replace(ServiceDescriptor.Singleton(new AkkaCompletion.Planner(Plan)));

        NodePlan Plan(AkkaConfigurationBuilder akka, IServiceProvider provider)
        {
            // The application's calls may read the settings, as those of reliable links do. And the settings win over its HOCON.
            var settings = configuration.GetActorsConfig() ?? Config.Empty;
            akka.AddHocon(settings, HoconAddMode.Prepend);
            declared.AkkaSteps.ForEach(step => step(akka, provider));
            return ApplicationPlanner.Plan(declared, akka.AddHocon(settings, HoconAddMode.Prepend), provider);
        }
    }
}
