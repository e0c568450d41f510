using Actors;
using Actors.Typed;
using AppNamespace;

var builder = WebApplication.CreateBuilder(args);

// Each request is read into memory, so these bound what callers can make a node hold. Raise them with the node's memory.
builder.WebHost.ConfigureKestrel(server =>
{
    server.Limits.MaxRequestBodySize = 128_000;
    server.Limits.MaxConcurrentConnections = 2_000;
});

// The section "Actors" of the settings makes this a node of a cluster. Without it, it is a single node for development.
builder.AddActors("app", shop => shop.AddEntity<Cart>("carts").AddProjection<Demand>("demand"));

var app = builder.Build();
app.MapGet("/", () => "Try PUT /carts/ann/apples, GET /carts/ann and GET /demand/apples\n");

// An Ask counts once, and gets its answer although a node dies.
app.MapPut("/carts/{id:maxlength(64)}/{item:maxlength(64)}", (string id, string item, Entities<Cart> carts, CancellationToken stop) =>
    carts[id].Ask(new AddItem(item), stop));
app.MapGet("/carts/{id:maxlength(64)}", (string id, Entities<Cart> carts, CancellationToken stop) =>
    carts[id].Ask(new GetItems(), stop));
app.MapGet("/demand/{item:maxlength(64)}", async (string item, TypedGroup<ItemAdded, long> demand, CancellationToken stop) =>
    new { Carts = await demand.QueryAsync(new CartsWith(item), stop) });
app.Run();
