using Actors.Hosting;
using Actors.Hosting.Configuration;
using Actors.Hosting.Http;
using Actors.Membership;
using Actors.Persistence;
using Actors.Persistence.Failover;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using AkkaCluster = Akka.Cluster.Cluster;
using AkkaStatus = Akka.Cluster.MemberStatus;

namespace Actors.Cluster.Tests.Failover;

/// <summary>A web application with sharded accounts and a singleton. The block <c>test</c> of its settings chooses the variant.</summary>
internal static class AccountsProgram
{
    public const string Url = "http://127.0.0.1:8080";

    public static async Task<int> RunAsync(string file)
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        builder.Logging.AddFilter("Microsoft", LogLevel.Warning).AddFilter("Microsoft.Extensions.Diagnostics", LogLevel.None)
            .AddSimpleConsole(console => (console.SingleLine, console.TimestampFormat) = (true, "HH:mm:ss.fff "));
        builder.Services.AddHealthChecks();
        var config = ConfigFile.Load(file);
        builder.Services.AddNode(actors => Declare(actors, config)).AddAkka("bank", (akka, services) =>
            Configure(akka.WithHostLogging(services.GetRequiredService<ILoggerFactory>()), config));

        var app = builder.Build();
        if (config.GetBoolean("test.leases-never-end"))
            StopClockOfGates(app.Services);
        app.MapPost("/accounts/{number}", AskAsync);
        app.MapGet("/state", StateAsync);
        app.MapPost("/down/{host}", Down);
        app.MapPost("/block-pool/{seconds}", BlockPoolAsync);
        var testEnded = Task.Factory.StartNew(Console.In.ReadToEnd, TaskCreationOptions.LongRunning);
        await await Task.WhenAny(app.RunAsync(Url), testEnded);
        return Environment.ExitCode;
    }

    private static void Declare(ActorsBuilder actors, Config config)
    {
        actors.FastFailover = config.GetBoolean("test.fast-failover");
        var journalNodes = config.GetStringList("test.journal", []).Select(name => new NodeId(name)).ToList();
        actors.ConfigureJournal(group => journalNodes.Count > 0 ? group with { InitialMembers = [.. journalNodes] } : group);
    }

    private static void Configure(AkkaConfigurationBuilder akka, Config config)
    {
        akka.AddHocon(config, HoconAddMode.Prepend);
        if (config.HasPath("actors.node"))
            akka.WithReplicationApi();
        else
            akka.WithRemoting().WithClustering();

        var node = config.GetInt("test.number");
        var sharding = new ShardOptions { StateStoreMode = StateStoreMode.DData };
        akka.WithShardRegion<Account>("accounts", id => WithMailbox(Props.Create<Account>(id, node)), new Account.Extractor(), sharding)
            .WithSingleton<Ticker>("ticker", WithMailbox(Props.Create<Ticker>(node)));

        Props WithMailbox(Props props) => config.HasPath("test.mailbox") ? props.WithMailbox("test.mailbox") : props;
    }

    // The node's plan adds its gates after all of the application's calls.
    private static void StopClockOfGates(IServiceProvider services)
    {
        _ = services.GetRequiredService<AkkaCompletion>();
        var akka = services.GetRequiredService<AkkaConfigurationBuilder>();
        akka.Setups.RemoveWhere(setup => setup is Gates);
        akka.AddSetup(new Gates(new StoppedClock()));
    }

    private static async Task<IResult> AskAsync(IRequiredActor<Account> accounts, int number, Guid? deposit, bool repeats, TimeSpan timeout)
    {
        Account.Request request = deposit is { } id ? new Account.Deposit(number, id) : new Account.Read(number);
        var region = accounts.ActorRef;
        try
        {
            var reply = repeats ? region.AskRepeating<Account.Balance>(request, timeout) : region.Ask<Account.Balance>(request, timeout);
            return Results.Ok(await reply);
        }
        catch (AskTimeoutException)
        {
            return Results.StatusCode(504);
        }
    }

    private static async Task<MemberState> StateAsync(ActorSystem system, HealthCheckService checks)
    {
        var cluster = AkkaCluster.Get(system);
        var view = cluster.State;
        var up = view.Members.Except(view.Unreachable).Where(member => member.Status is AkkaStatus.Up).Order(Member.AgeOrdering);
        var state = new MemberState($"{cluster.SelfUniqueAddress}", [.. up.Select(member => $"{member.UniqueAddress}")]);
        var report = await checks.CheckHealthAsync(check => check.Name == "failover");
        if (!report.Entries.TryGetValue("failover", out var health))
            return state;
        return state with
        {
            RosterDecides = health.Status is HealthStatus.Healthy,
            Health = health.Description,
            Lease = (double)health.Data["lease"],
            Timeout = (double)health.Data["timeout"],
            Evictions = (long)health.Data["evictions"],
        };
    }

    private static void Down(ActorSystem system, string host)
    {
        var cluster = AkkaCluster.Get(system);
        cluster.Down(cluster.SelfAddress.WithHost(host));
    }

    private static Task BlockPoolAsync(int seconds)
    {
        const int MoreThanThePoolAdds = 200;
        var end = Environment.TickCount64 + (1_000 * seconds);
        var sleepers = Enumerable.Range(0, MoreThanThePoolAdds)
            .Select(_ => Task.Factory.StartNew(SleepToTheEnd, TaskCreationOptions.PreferFairness));     // ahead of all later work
        return Task.WhenAll(sleepers);

        void SleepToTheEnd() => Thread.Sleep((int)Math.Max(0, end - Environment.TickCount64));
    }
}
