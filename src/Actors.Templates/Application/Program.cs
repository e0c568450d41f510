using Actors;
using AppNamespace;

var builder = WebApplication.CreateBuilder(args);

// Each request is read into memory, so these bound what callers can make a node hold. Raise them with the node's memory.
builder.WebHost.ConfigureKestrel(server =>
{
    server.Limits.MaxRequestBodySize = 128_000;
    server.Limits.MaxConcurrentConnections = 2_000;
});

// The section "Actors" of the settings makes this a node of a cluster. Without it, it is a single node for development.
builder.AddActors("app", shop => shop.AddEntity<Cart>("carts"));

var app = builder.Build();
app.MapGet("/", () => "Try PUT /carts/ann/apples, GET /carts/ann, GET /demand/apples and GET /demand/apples/live\n");

// An Ask counts once, and gets its answer although a node dies.
app.MapPut("/carts/{id:maxlength(64)}/{item:maxlength(64)}", (string id, string item, Entities<Cart> carts, CancellationToken stop) =>
    carts[id].Ask(new AddItem(item), stop));
app.MapGet("/carts/{id:maxlength(64)}", (string id, Entities<Cart> carts, CancellationToken stop) =>
    carts[id].Ask(new GetItems(), stop));

// A query sees each write that was answered before it, and wakes no cart.
app.MapGet("/demand/{item:maxlength(64)}", async (string item, EntityIndex<Demand> demand, CancellationToken stop) =>
    new { Carts = await demand.Where(row => row.Item == item).CountAsync(stop) });

// The first 20 carts with the item, now and after each change. In a browser: new EventSource("/demand/apples/live").
app.MapGet("/demand/{item:maxlength(64)}/live", (string item, EntityIndex<Demand> demand, CancellationToken stop) =>
    TypedResults.ServerSentEvents(demand.Where(row => row.Item == item).WatchAsync(20, stop)));
app.Run();
