using Actors.Benchmarks.Shops;
using JasperFx.Events;
using JasperFx.Events.Projections;
using Marten;

var builder = Shop.CreateBuilder(args);
builder.Logging.AddFilter("Npgsql", LogLevel.Warning);      // otherwise it logs each command
builder.Services.AddSingleton(new Hosts(builder.Setting("hosts").Split(',')));
builder.Services.AddSingleton<IShop<Cart>, MartenShop>().AddSingleton<IUsers, MartenShop>().AddSingleton<IAccounts, MartenAccounts>();
builder.Services.AddMarten(store =>
{
    store.Connection(builder.Setting("database"));
    store.Events.StreamIdentity = StreamIdentity.AsString;
    store.Projections.Snapshot<Cart>(SnapshotLifecycle.Inline);
    store.Projections.Snapshot<Account>(SnapshotLifecycle.Inline);
    store.Projections.Snapshot<PlainUser>(SnapshotLifecycle.Inline);
    store.Projections.Snapshot<User>(SnapshotLifecycle.Inline).UniqueIndex(user => user.Mail).Index(user => new { user.City, user.Since });
}).ApplyAllDatabaseChangesOnStartup();
Shop.Run<Cart>(builder, app =>
{
    app.MapUsers();
    app.MapAccounts();
});
