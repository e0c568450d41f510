using Actors.Carts;
using Actors.Hosting.Configuration;
using Actors.Hosting.Http;
using Actors.Persistence;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Coordination;
using Akka.Hosting;
using Akka.Persistence.Query;
using Akka.Remote.Hosting;
using Akka.Streams;
using Akka.Streams.Dsl;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;

namespace Actors.Cluster.Tests;

/// <summary>The sharded carts of the sample as a web application, with remembered entities and a lease for each shard.</summary>
internal static class BackedUpShop
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(25);

    public static async Task RunAsync(string file)
    {
        var config = ConfigFile.Load(file);
        var port = config.GetInt("shop.port");
        var shards = new ShardOptions { RememberEntities = true, LeaseImplementation = new ReplicatedLeaseOption() };
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        builder.Logging.AddFilter("Microsoft", LogLevel.Warning).AddFilter("Microsoft.Extensions.Diagnostics", LogLevel.None)
            .AddSimpleConsole(console => (console.SingleLine, console.TimestampFormat) = (true, "HH:mm:ss.fff "));
        builder.Services.AddReplicationApi(api => api.AllowUnauthenticated = true);
        builder.Services.AddNode().AddAkka("shop", akka => akka
            .ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
            .AddHocon(config, HoconAddMode.Prepend)
            .WithRemoting("127.0.0.1", port)
            .WithClustering(new ClusterOptions { SeedNodes = [config.GetString("shop.seed")] })
            .AddHocon("akka.cluster.sharding.remember-entities-store = eventsourced", HoconAddMode.Prepend)
            .WithReplicatedLease()
            .WithShardRegion<Cart>("carts", id => Props.Create(() => new Cart(id)), new Cart.Extractor(), shards));

        await using var shop = builder.Build();
        shop.MapReplication("/shop");
        shop.MapGet("/shop/carts/{id}", (ActorSystem system, string id) => AskAsync(system, new Cart.Show(id)));
        shop.MapPost("/shop/carts/{id}/{item}", (ActorSystem system, string id, string item) => AskAsync(system, new Cart.Add(id, item)));
        shop.MapGet("/shop/events/{after}", EventsAsync);
        shop.MapPost("/shop/lease", TakeTurnAsync);
        await await Task.WhenAny(shop.RunAsync($"http://127.0.0.1:{port + 1}"), Task.Run(Console.In.ReadToEnd));    // until the test ends
    }

    private static async Task<string> AskAsync(ActorSystem system, Cart.ToCart message) =>
        string.Join(' ', (await ActorRegistry.For(system).Get<Cart>().Ask<Cart.Contents>(message, Patience)).Items);

    /// <summary>The offsets of the events of all carts.</summary>
    private static async Task<string> EventsAsync(ActorSystem system, string after)
    {
        var events = await PersistenceQuery.Get(system).ReadJournalFor<ReplicatedReadJournal>(ReplicatedReadJournal.Identifier)
            .CurrentAllEvents(GroupOffsets.Parse(after)).RunWith(Sink.Seq<EventEnvelope>(), system.Materializer());
        return string.Join(' ', events.Where(item => item.Event is Cart.Added).Select(item => item.Offset));
    }

    /// <summary>Takes the lease again and keeps it. Returns the fencing token, or the failure.</summary>
    private static async Task<string> TakeTurnAsync(ActorSystem system)
    {
        var lease = (ReplicatedLease)LeaseProvider.Get(system).GetLease("turn", ReplicatedLease.ConfigPath, "shop");
        try
        {
            return await lease.Release() && await lease.Acquire() ? $"{lease.FencingToken}" : "taken";
        }
        catch (LeaseTimeoutException e)
        {
            return e.Message;
        }
    }
}
