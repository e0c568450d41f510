using System.Reflection;
using System.Text.Json;
using Actors;
using Actors.Benchmarks.Shops;
using Actors.Hosting;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Persistence.Sql;
using Akka.Remote.Hosting;
using AppNamespace;
using Npgsql;

// The quick rebalancing gives a restarted node its third of the shards soon. It has no part in a failover.
const string Common = """
    akka.actor.ask-timeout = 10s
    akka.cluster.split-brain-resolver.stable-after = 7s
    akka.cluster.sharding {
      rebalance-interval = 1s
      least-shard-allocation-strategy { rebalance-absolute-limit = 50, rebalance-relative-limit = 1.0 }
    }
    """;

var builder = Shop.CreateBuilder(args);
var seeds = builder.Setting("hosts").Split(',').Select(host => $"{host}:{Shop.ClusterPort}").ToList();
var hasUsers = builder.Setting("users") == bool.TrueString;
var hasAccounts = builder.Setting("accounts") == bool.TrueString;
var hasChores = builder.Setting("chores") == bool.TrueString;
builder.Services.AddHealthChecks();
if (builder.Setting("system") == "front-end")
{
    builder.Configuration["Actors:Insecure"] = bool.TrueString;
    foreach (var (index, seed) in seeds.Index())
        builder.Configuration[$"Actors:Seeds:{index}"] = seed;
    builder.AddActorsClient("app", client => client.AddTopic<News>(Chores.Topic));
    var frontEnd = builder.Build();
    frontEnd.MapChores();
    frontEnd.Run();
    return;
}

if (builder.Setting("system") == "akka-sql")
    AddSql();
else if (builder.Setting("system") == "actors-ordinary")
    AddActors<OrdinaryCart>();
else if (builder.Setting("system") == "actors-index")
    AddActors<Cart>();
else
    AddActors<PlainCart>();
Shop.Run<CartItems>(builder, app =>
{
    app.MapGet("/relay", (int teams, int seconds, bool sends) =>
        Relay.RunAsync(new Entities<Relay>(app.Services.GetRequiredService<ActorSystem>()), teams, seconds, sends));
    if (hasAccounts)
        app.MapAccounts();
    if (hasChores)
        app.MapChores();
    if (!hasUsers)
        return;
    app.MapUsers();
    app.MapGet("/fill", (string prefix, int from, int to, bool closes, AkkaUsers users) => users.FillAsync(prefix, from, to, closes));
    app.MapGet("/rebuild", (AkkaUsers users) => users.RebuildAsync());
});

void AddActors<TCart>() where TCart : class
{
    builder.Services.AddSingleton<IShop<CartItems>, AkkaShop<TCart>>();
    if (hasUsers)
        builder.Services.AddSingleton<IUsers, AkkaUsers>().AddSingleton<AkkaUsers>();
    if (hasAccounts)
        builder.Services.AddSingleton<IAccounts, AkkaAccounts>();
    var config = $$"""
        actors {
          cluster = app, node = {{builder.Setting("node")}}, address = "{{builder.Setting("host")}}:{{Shop.ClusterPort}}", insecure = on
          seeds = {{JsonSerializer.Serialize(seeds)}}, initial-nodes = [n1, n2, n3]
          data-directory = {{JsonSerializer.Serialize(builder.Setting("data"))}}
        }
        akka.persistence.journal.replicated.groups = {{(builder.Setting("system") == "actors-groups" ? 4 : 1)}}
        """;
    builder.AddActors("app", shop =>
    {
        shop.AddEntity<TCart>("carts");
        if (builder.Setting("relays") == bool.TrueString)
            shop.AddEntity<Relay>("relays");
        if (hasAccounts)
            shop.AddEntity<Account>("accounts");
        if (hasChores)
            shop.AddEntity<Diary>("diaries").AddTopic<News>(Chores.Topic);
        if (builder.Setting("system") == "actors-contracts")
            shop.AddNamedTypes(Assembly.Load("Actors.Benchmarks.Contracts"));
        if (hasUsers)
        {
            shop.AddEntity<User>("users").AddEntity<PlainUser>("plain-users");
            config += $"\nactors.http {{ host = 0.0.0.0, port = {ShopStatus.ApiPort} }}";
        }

        shop.ConfigureAkka(akka => akka.AddHocon($"{Common}\n{config}", HoconAddMode.Prepend));
        shop.FastFailover = builder.Setting("system") != "actors-resolver";
    });
}

void AddSql() => builder.Services
    .AddSingleton<IShop<CartItems>, AkkaShop<OrdinaryCart>>().AddSingleton<Entities<OrdinaryCart>>().AddAkka("app", ConfigureSql);

void ConfigureSql(AkkaConfigurationBuilder akka, IServiceProvider services)
{
    akka.AddHocon(Common, HoconAddMode.Prepend).WithHostLogging(services.GetRequiredService<ILoggerFactory>());
    UseSql(akka, builder.Setting("database"));
    var sharding = new ShardOptions { StateStoreMode = StateStoreMode.DData };
    akka.WithShardRegion<OrdinaryCart>("carts", id => Props.Create(() => new OrdinaryCart(id)), AkkaShop<OrdinaryCart>.Extractor, sharding);
    akka.WithAkkaClusterReadinessCheck();
}

void UseSql(AkkaConfigurationBuilder akka, string database)
{
    var sql = $$"""sql { provider-name = "PostgreSQL.15", connection-string = "{{database}}" }""";
    foreach (var plugin in (string[])["akka.persistence.journal", "akka.persistence.snapshot-store"])
        akka.AddHocon($"{plugin} {{ plugin = {plugin}.sql, {sql} }}", HoconAddMode.Prepend);
    akka.AddHocon(SqlPersistence.DefaultConfiguration, HoconAddMode.Append)
        .AddHocon("akka.coordinated-shutdown.run-by-clr-shutdown-hook = off", HoconAddMode.Prepend)
        .WithRemoting(builder.Setting("host"), Shop.ClusterPort)
        .WithClustering(new ClusterOptions { SeedNodes = [.. seeds.Select(seed => $"akka.tcp://app@{seed}")] })
        .WithActors(async (system, _) =>
        {
            // The plugins create their tables at the first recovery. The lock keeps two nodes from doing that at once.
            await using var connection = new NpgsqlConnection($"{database};Pooling=false");
            await connection.OpenAsync();
            await using var takeLock = new NpgsqlCommand("SELECT pg_advisory_lock(1)", connection);
            await takeLock.ExecuteNonQueryAsync();
            await system.ActorOf(Props.Create(() => new OrdinaryCart("first"))).Ask<CartItems>(new GetItems(), TimeSpan.FromMinutes(1));
        });
}
