using Actors.Hosting;
using Actors.Membership;
using Actors.Persistence.Projections;
using Actors.Replication;
using Actors.Typed;
using Akka.Actor;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Cluster.Tests;

/// <summary>An application whose projections list the numbers of each entity's events. The last release has no order per id.</summary>
internal static class OdometerProgram
{
    public const string First = "first";
    public const string Added = "added";

    public static Task RunAsync(string[] arguments)
    {
        ThreadPool.SetMinThreads(workerThreads: 16, completionPortThreads: 16);       // each slow slice blocks one
        var builder = WebApplication.CreateBuilder([.. arguments, "--Logging:LogLevel:Microsoft=Warning"]);
        var settings = new ProjectionSettings { Slices = builder.Configuration.GetValue("slices", 1), BatchSize = 4 };
#if !RELEASED
        settings = settings with { Order = EventOrder.PerId };
#endif
        builder.AddActors("odometers", all =>
        {
            all.AddEntity<Odometer>("odometers", shards: 12).AddProjection<Logbook>(First, settings: settings);
            if (builder.Configuration.GetValue<bool>(Added))
                all.AddProjection<Logbook>(Added, settings: settings);
        });
        builder.Services.AddSingleton(new Brake(builder.Configuration["brake"]!));
        var app = builder.Build();
        app.MapPut("/odometers/{id}/{miles}", (string id, int miles, Entities<Odometer> all) => all[id].Ask(new Drive(miles)));
        app.MapGet("/logbooks/{name}", (string name) =>
            app.Services.GetRequiredKeyedService<TypedGroup<Mile, bool>>(name).QueryAsync(new AllMiles()));
        app.MapGet("/slices/{name}", async (string name, ActorSystem system) => (await system.GetProjections().StatusAsync(name)).Slices);
        app.MapPut("/rebuilds/{name}", (string name, ActorSystem system) => system.GetProjections().RebuildAsync(name));
        app.MapGet("/primaries", async (ActorSystem system) =>
            from replica in await system.GetReplication().StatusAsync(new GroupId("persistence"), TimeSpan.FromSeconds(1))
            where replica.Role is ReplicaRole.Primary
            select replica.Node.Value);
        return app.RunAsync();
    }

    /// <summary>Projections are slow while this file exists.</summary>
    internal sealed record Brake(string File);

    [Name("odometer-drive")] internal sealed record Drive(int Miles) : IRequest<Mileage>;

    [Name("odometer-mileage")] internal sealed record Mileage(int Miles = 0);

    [Name("odometer-mile")] internal sealed record Mile(string Id, long Number);

    [Name("odometer-all-miles")] internal sealed record AllMiles : IQuery<Mile[]>;

    /// <summary>Stores one event for each mile.</summary>
    internal sealed class Odometer : Entity<Mileage>, IHandles<Drive, Mileage>
    {
        public Mileage Handle(Drive request)
        {
            for (var mile = 0; mile < request.Miles; mile++)
                Record(new Mileage(State.Miles + 1));
            return State;
        }

        protected override Mileage Apply(Mileage state, object change) => (Mileage)change;
    }

    internal sealed class Logbook(Brake brake) : StateMachine<Mile, bool>, IProjection<Odometer, Mile>, IAnswers<AllMiles, Mile[]>
    {
        public Mile CommandOf(ProjectedEvent change)
        {
            if (File.Exists(brake.File))
                Thread.Sleep(250);
            return new Mile(change.EntityId, ((Mileage)change.Event).Miles);
        }

        public Mile[] Answer(AllMiles query) => [.. List<Mile>("miles")];

        protected override bool Apply(Mile command)
        {
            List<Mile>("miles").Add(command);
            return true;
        }
    }
}
