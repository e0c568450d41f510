using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;

namespace Actors.SimulatedBank;

/// <summary><c>--Shape</c> chooses the host: the web, a <c>worker</c>, the <c>swarm</c>, its <c>front</c>, or <c>lists</c>.</summary>
internal static class BankProgram
{
    private static Task Main(string[] args) => new ConfigurationBuilder().AddCommandLine(args).Build()["Shape"] switch
    {
        "worker" => Worker().RunAsync(),
        "swarm" => Swarm(args).RunAsync(),
        "front" => FrontEnd(args).RunAsync(),
        "lists" => NumberLists(args).RunAsync(),
        _ => Web(args).RunAsync(),
    };

    private static WebApplication Web(string[] args)
    {
        var builder = WebApplication.CreateBuilder(args);
        builder.Configuration.AddJsonFile("bank.json", optional: true, reloadOnChange: true);
        builder.Services.AddHttpClient().AddMemoryCache().AddSingleton<Careless>().AddAuthentication();
        builder.AddActors("bank", bank => bank
            .AddEntity<Wallet>("wallets")
            .AddEntity<Transfer>("transfers", new() { RememberEntities = true }, shards: 6)
            .AddEntity<Hold>("holds", new() { RememberEntities = true }, shards: 6));

        var app = builder.Build();
        app.MapPost("/wallets/{id}", (string id, Entities<Wallet> all) => all[id].AskRepeating(new Deposit(Guid.CreateVersion7())));
        app.MapGet("/wallets/{id}", (string id, Entities<Wallet> all) => all[id].AskRepeating(new GetBalance()));
        app.MapPost("/transfers/{id}", (string id, Entities<Transfer> all) => all[id].AskRepeating(new Begin()));
        app.MapGet("/transfers/{id}", (string id, Entities<Transfer> all) => all[id].AskRepeating(new GetState()));
        app.MapPost("/holds/{id}", (string id, int? seconds, Entities<Hold> all) => all[id].AskRepeating(new Begin(seconds ?? 5)));
        app.MapGet("/holds/{id}", (string id, Entities<Hold> all) => all[id].AskRepeating(new GetState()));
        app.MapGet("/careless/{deed}", (string deed, Careless careless) => careless.DoAsync(deed));
        return app;
    }

    // It ignores its arguments, and has its own Akka cluster.
    private static IHost Worker()
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddAkka("bank", akka => akka
            .WithRemoting("127.0.0.1", 1).WithClustering(new ClusterOptions { SeedNodes = ["akka.tcp://bank@127.0.0.1:1"] }));
        builder.Services.AddReplication(builder.Configuration, bank =>
        {
            bank.AddEntity<Wallet>("wallets").AddGroup<Deadline>("deadline");
            bank.FastFailover = bank.RequireNames = bank.RestrictRemoting = false;
        });
        return builder.Build();
    }

    private static IHost FrontEnd(string[] args)
    {
        var builder = Host.CreateApplicationBuilder(args);
        builder.AddActorsClient("swarm", front => front.AddTopic<Append>("news")).Services.AddHostedService<NewsListener>();
        return builder.Build();
    }

    private static IHost NumberLists(string[] args)
    {
        var builder = Host.CreateApplicationBuilder(args);
        builder.AddActors("lists", all => Lists.AddTo(all)).Services.AddSingleton<Lists>();
        return builder.Build();
    }

    private static IHost Swarm(string[] args)
    {
        var builder = Host.CreateApplicationBuilder(args);
        builder.AddActors("swarm", swarm => swarm
            .AddEntity<Ledger>("ledgers", shards: 8)
            .AddEntity<Account>("accounts", shards: 4)
            .AddEntity<Show>("shows", shards: 2)
            .AddEntity<Shop>("shops", shards: 2)
            .AddEntity<Till>("tills", shards: 2)
            .AddEntity<Profile>("profiles", shards: 2)
            .AddEntity<AuditTrail>("trails", shards: 2)
            .AddEffectHandler<Farewells>("profiles", new() { ClaimTimeout = TimeSpan.FromSeconds(4) })
            .AddEffectHandler<Payments>("shows", new() { ClaimTimeout = TimeSpan.FromSeconds(4) })
            .AddProjection<EntryCount>("entries")
            .AddProjection<ProfileChanges>("profile-changes")
            .AddProjection<ProfileWatch>("profile-watch")
            .AddTopic<Append>("news"));
        builder.Services.AddHostedService<NewsListener>().AddHostedService<JoinListener>();
        return builder.Build();
    }
}
