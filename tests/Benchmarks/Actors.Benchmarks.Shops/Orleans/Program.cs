using System.Net;
using Actors.Benchmarks.Shops;

var builder = Shop.CreateBuilder(args);
var database = builder.Setting("database");
builder.Logging.AddFilter("Polly", LogLevel.None);       // otherwise Orleans logs two lines for each placement, and each retry
builder.Services.AddSingleton<IShop<CartItems>, OrleansShop>().AddSingleton<IAccounts, OrleansAccounts>();
builder.UseOrleans(silo => silo
    .ConfigureEndpoints(IPAddress.Parse(builder.Setting("host")), Shop.ClusterPort, gatewayPort: 0)
    .UseTransactions()
    .UseAdoNetClustering(options => (options.Invariant, options.ConnectionString) = ("Npgsql", database))
    .AddAdoNetGrainStorageAsDefault(options => (options.Invariant, options.ConnectionString) = ("Npgsql", database)));
Shop.Run<CartItems>(builder, app => app.MapAccounts());
