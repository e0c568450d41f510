using Actors.Hosting;
using Actors.Hosting.Configuration;
using Actors.Hosting.Http;
using Actors.Persistence;
using Actors.Persistence.Projections;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using AppNamespace;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddProblemDetails().AddHealthChecks();
builder.Services.AddReplication().AddAkka("app", (akka, services) =>
{
    akka.AddHocon("akka.actor.ask-timeout = 10s", HoconAddMode.Prepend)
        .WithHostLogging(services.GetRequiredService<ILoggerFactory>());

    // A node has its settings in the section "Actors", or in the file that ACTORS_CONFIG names.
    // The dashboard and the commands get a port of their own. Beyond loopback, it needs TLS and a token.
    if (builder.Configuration.GetActorsConfig() is { } node)
        akka.WithReplicatedNode(node).WithReplicationApi();
    else
        akka.WithDevelopmentNode().WithReplicationApi(port: 8081);

    var sharding = new ShardOptions { StateStoreMode = StateStoreMode.DData };
    akka.WithNamedTypes<ICartMessage>(names => names.Strict = true)
        .WithBufferedTransport()
        .WithReplicatedPersistence()
        .WithFastFailover()     // a node that stands still for 3 s loses its carts, and needs a restart
        .WithShardRegion<Cart>("carts", id => Props.Create(() => new Cart(id)), Cart.Extractor, sharding)
        .WithProjection<Demand>("demand", Source.All)
        .WithAkkaClusterReadinessCheck();
});

var app = builder.Build();
app.UseExceptionHandler(new ExceptionHandlerOptions
{
    StatusCodeSelector = error => error switch
    {
        OperationFailedException { Outcome: Outcome.Failed or Outcome.TokenReused or Outcome.TooLarge } => 422,     // a retry fails too
        OperationFailedException or AskTimeoutException => 503,                                                     // try again
        _ => 500,
    },
});
app.MapHealthChecks("/healthz");
app.MapGet("/", () => "Try PUT /carts/ann/apples, GET /carts/ann and GET /demand/apples\n");

// AskRepeating may deliver a command twice. A command that is not idempotent needs a RequestMemory in its entity.
app.MapPut("/carts/{id:maxlength(64)}/{item:maxlength(64)}", (string id, string item, IRequiredActor<Cart> carts, CancellationToken stop) =>
    carts.ActorRef.AskRepeating<CartItems>(new AddItem(id, item), stop));
app.MapGet("/carts/{id:maxlength(64)}", (string id, IRequiredActor<Cart> carts, CancellationToken stop) =>
    carts.ActorRef.AskRepeating<CartItems>(new GetItems(id), stop));
app.MapGet("/demand/{item:maxlength(64)}", async (string item, TypedGroup<ItemAdded, long> demand, CancellationToken stop) =>
    new { Carts = await demand.QueryAsync(new CartsWith(item), stop) });
app.Run();
