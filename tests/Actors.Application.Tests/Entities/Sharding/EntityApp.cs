using Actors.TestKit;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Application.Tests;

/// <summary>A test node with one type of entity in one shard.</summary>
internal static class EntityApp
{
    public static async Task<DiaryApp> StartAsync<TEntity>(
        ShardOptions? options = null, string hocon = "", object? service = null, TestStore? store = null) where TEntity : ActorBase
    {
        var app = new DiaryApp("Production", [], builder =>
        {
            builder.AddActors("diary", all => all.AddEntity<TEntity>("entities", options, shards: 1).ConfigureAkka(akka =>
                akka.WithActorAskTimeout(DiaryApp.Patience).AddHocon($"{hocon}\nunused = 0", HoconAddMode.Prepend)));
            builder.Services.AddTestNode(store);
            if (service is not null)
                builder.Services.AddSingleton(service.GetType(), service);
        });
        await app.StartAsync();
        return app;
    }
}
