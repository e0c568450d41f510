using System.Net;
using Actors.Broadcast;
using Actors.Edge.Hosting;
using Actors.Edge.Settings;
using Actors.Hosting;
using Actors.Membership;
using Actors.Node.Network;
using Actors.Node.Page;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Akka.Actor;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using OpenTelemetry.Metrics;

namespace Actors.Node.Http;

/// <summary>The HTTP API of a node: its services, its middleware and its routes.</summary>
internal static class HttpApi
{
    /// <summary>The longest key, every byte percent-encoded, and room for the rest of the line.</summary>
    private const int MaxRequestLineBytes = 3 * KeyValueLimits.MaxKeyBytes + 16_384;

    private const int MaxNamed = 20;        // how many groups an error names

    /// <summary>This header is on every answer of a lossy group.</summary>
    public const string LossyHeader = "Actors-Lossy";

    /// <summary>Adds the server and the services of the endpoints. The server listens at <paramref name="endPoint"/>, and uses TLS when it has an <paramref name="identity"/>.</summary>
    public static void AddHttpApi(this WebApplicationBuilder builder, NodeInfo node, IPEndPoint endPoint, NodeIdentity? identity = null)
    {
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.AllowHostHeaderOverride = true;      // the host in a target such as http://HOST/v1/status overrides the header: RFC 9112, section 3.2.2
            kestrel.Limits.MaxRequestLineSize = MaxRequestLineBytes;
            kestrel.Limits.MaxRequestBodySize = null;    // each endpoint has its own limit
            kestrel.Listen(endPoint, listen =>
            {
                listen.Protocols = HttpProtocols.Http1;
                if (identity is not null)
                    listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = _ => ValueTask.FromResult(identity.ToServerOptions()) });
                HostlessHealthChecks.Serve(listen);
            });
        });
        builder.Services.AddSingleton<IConnectionListenerFactory, SparingListenerFactory>();
        builder.Services.AddRoutingCore();
        builder.Services.AddHealthChecks();
        builder.Services.AddSingleton(node);
        builder.Services.AddSingleton(_ => Telemetry.CreateProvider(node));
        builder.Services.AddSingleton<StatusEndpoint>();
        builder.Services.AddSingleton<GroupsEndpoint>();
        builder.Services.AddSingleton<Health>();
        builder.Services.AddSingleton<TransferEndpoint>();
        builder.Services.AddSingleton<MembersEndpoint>();
        builder.Services.AddSingleton<WatchEndpoint>();
        builder.Services.AddSingleton<OperationEndpoints>();
        builder.Services.AddSingleton<BroadcastEndpoint>();
        builder.AddPage(node);
    }

    /// <summary>Builds the pipeline and the routes.</summary>
    /// <param name="app">The application.</param>
    /// <param name="token">The token that each request must have. Null or empty for none.</param>
    public static void UseHttpApi(this WebApplication app, string? token = null)
    {
        app.Use(RequestTarget.TakeKey);
        app.Use((context, next) => AnswerProblemsAsync(context, next, app.Logger));
        NetworkEndpoints.RefuseEdges(app);
        var node = app.Services.GetRequiredService<NodeInfo>();
        var pages = new ForeignPages(node);
        app.Use(pages.AllowAsync);
        app.UseStatusCodePages(status => NoRoute(status.HttpContext).WriteAsync(status.HttpContext));
        Func<HttpContext, RequestDelegate, Task> guard = token is { Length: > 0 }
            ? new BearerToken(token).RequireAsync      // a page of another site does not have the token; this node's own page asks the user for it
            : pages.RefusePagesAsync;
        // Health checks reveal little, and load balancers request them without a token and with any host name.
        if (token is not { Length: > 0 } || node.Access.Hosts.Count > 0)
            app.UseWhen(context => !context.Request.Path.StartsWithSegments("/healthz"), others => others.Use(pages.RefuseHostsAsync));
        app.UseWhen(context => !context.Request.Path.StartsWithSegments("/healthz") && !(token is { Length: > 0 } && PageFiles.IsOwn(context.Request.Path)), others => others.Use(guard));
        app.UseRouting();
        MapRoutes(app);
    }

    private static void MapRoutes(WebApplication app)
    {
        var replication = app.Services.GetRequiredService<IReplication>();
        var catalog = app.Services.GetRequiredService<IGroupCatalog>();
        var status = app.Services.GetRequiredService<StatusEndpoint>();
        var health = app.Services.GetRequiredService<Health>();
        var transfer = app.Services.GetRequiredService<TransferEndpoint>();
        var members = app.Services.GetRequiredService<MembersEndpoint>();
        var watch = app.Services.GetRequiredService<WatchEndpoint>();
        var operations = app.Services.GetRequiredService<OperationEndpoints>();

        var groups = app.Services.GetRequiredService<GroupsEndpoint>();
        var broadcast = app.Services.GetRequiredService<IBroadcast>();
        var ofEdges = app.Services.GetService<NetworkSettings>() is null ? null : NetworkService.Name;      // only the control group sends to it
        var broadcastGroups = broadcast.Groups.Where(id => id.Value != ofEdges).ToDictionary(id => id.Value, broadcast.Group);
        var listen = app.Services.GetRequiredService<BroadcastEndpoint>();

        MapKeys("/v1/groups/{group}/keys", Group);
        MapKeys("/v1/keyspaces/{keyspace}/keys", context => new KeyValueClient(Keyspace(context).Keys));
        app.MapPost("/v1/keyspaces/{keyspace}/shards/{shard}/split", context => ShardsEndpoint.SplitAsync(context, Keyspace(context)));
        app.MapPost("/v1/keyspaces/{keyspace}/shards/{shard}/merge", context => ShardsEndpoint.MergeAsync(context, Keyspace(context)));
        MapRead("/v1/keyspaces/{keyspace}/shards/{shard}/why", context => ShardsEndpoint.WhyAsync(context, Keyspace(context), Balancer()!));
        MapRead("/v1/keyspaces/{keyspace}/watch", context => watch.GetAsync(context, Keyspace(context)));
        MapRead("/v1/groups/{group}/watch", context => watch.GetAsync(context, Group(context)));
        app.MapPost("/v1/groups/{group}/transfer", context => transfer.PostAsync(context, Id(context)));
        app.MapPost("/v1/groups/{group}/change", context => ModeEndpoints.ChangeAsync(context, replication, Id(context)));
        MapRead("/v1/groups/{group}/load", context => ModeEndpoints.LoadAsync(context, replication, Id(context)));
        app.MapPut("/v1/groups/{group}/members/{node}", context => members.PutAsync(context, Id(context)));
        app.MapDelete("/v1/groups/{group}/members/{node}", context => members.DeleteAsync(context, Id(context)));
        MapRead("/v1/groups/{group}/backup", context => operations.BackupAsync(context, Id(context)));
        app.MapPost("/v1/groups/{group}/restore", context => operations.RestoreAsync(context, Id(context)));
        app.MapPost("/v1/groups/{group}/verify", context => operations.VerifyAsync(context, Id(context)));
        app.MapPost("/v1/groups/{group}/accept-loss", context => operations.AcceptLossAsync(context, Name(context)));
        app.MapPost("/v1/purge", operations.PurgeAsync);
        MapRead("/v1/balance", context => BalanceEndpoint.GetAsync(context, replication));
        app.MapPut("/v1/balance", context => BalanceEndpoint.PutAsync(context, replication));
        app.MapPut("/v1/balance/drained/{node}", context => BalanceEndpoint.DrainAsync(context, replication, Balancer(), isDrained: true));
        app.MapDelete("/v1/balance/drained/{node}", context => BalanceEndpoint.DrainAsync(context, replication, Balancer(), isDrained: false));
        MapRead("/v1/groups", groups.ListAsync);
        app.MapPost("/v1/groups", groups.CreateAsync);
        MapRead("/v1/groups/{group}", context => GroupsEndpoint.ShowAsync(context, Known(context)));

        const string BroadcastPath = "/v1/broadcast/{group}";
        app.MapPost(BroadcastPath, context => BroadcastEndpoint.PostAsync(context, BroadcastGroup(context)));
        MapRead(BroadcastPath, context => listen.GetAsync(context, BroadcastGroup(context)));
        MapRead(BroadcastPath + "/members", context => MembersEndpoint.GetAsync(context, BroadcastGroup(context)));
        app.MapPut(BroadcastPath + "/members/{node}", context => MembersEndpoint.PutAsync(context, BroadcastGroup(context)));
        app.MapDelete(BroadcastPath + "/members/{node}", context => MembersEndpoint.DeleteAsync(context, BroadcastGroup(context)));
        MapRead("/v1/status", status.GetAsync);
        MapRead("/healthz/live", health.LiveAsync);
        MapRead("/healthz/ready", health.ReadyAsync);
        NetworkEndpoints.MapTo(app, MapRead);
        app.MapPage(MapRead);
        app.MapMetrics(app.Services.GetRequiredService<MeterProvider>());

        ShardBalancer? Balancer() => ReplicationExtension.Of(app.Services.GetRequiredService<ActorSystem>()).Balancer;

        void MapRead(string path, RequestDelegate answer) => app.MapMethods(path, [HttpMethods.Get, HttpMethods.Head], answer);

        void MapKeys(string path, Func<HttpContext, KeyValueClient> client)
        {
            MapRead(path, context => ScanEndpoint.GetAsync(context, client(context)));
            MapRead(path + "/{key}", context => KeysEndpoints.GetAsync(context, client(context)));
            app.MapPut(path + "/{key}", context => KeysEndpoints.PutAsync(context, client(context)));
            app.MapDelete(path + "/{key}", context => KeysEndpoints.DeleteAsync(context, client(context)));
            app.MapPost(path + "/{key}", context => KeysEndpoints.PostAsync(context, client(context)));
        }

        IKeyspace Keyspace(HttpContext context) => (string)context.Request.RouteValues["keyspace"]! is var name && replication.Keyspaces.Contains(name)
            ? replication.Keyspace(name)
            : throw new ProblemException(new Problem(
                404,
                "keyspace-not-found",
                $"there is no keyspace '{name}': {(replication.Keyspaces.Count == 0 ? "this node's configuration has none" : $"there are {string.Join(", ", replication.Keyspaces)}")}"));

        IBroadcastGroup BroadcastGroup(HttpContext context) => broadcastGroups.GetValueOrDefault(Name(context))
            ?? throw new ProblemException(new Problem(
                404,
                "group-not-found",
                $"there is no broadcast group '{Name(context)}': {(broadcastGroups.Count == 0 ? "this node's configuration has none" : $"there are {string.Join(", ", broadcastGroups.Keys.Order())}")}"));

        KeyValueClient Group(HttpContext context) => new(replication.Group(Known(context).Id));

        // Operations also work on a shard.
        GroupId Id(HttpContext context) => ShardOf(Name(context)) is ({ } shard, _) ? shard : Known(context).Id;

        (GroupId Shard, string Keyspace)? ShardOf(string name) => replication.Keyspaces
            .SelectMany(keyspace => replication.Keyspace(keyspace).Shards.Where(shard => shard.Value == name).Select(shard => ((GroupId, string)?)(shard, keyspace)))
            .FirstOrDefault();

        CatalogGroup Known(HttpContext context)
        {
            if (catalog.Find(Name(context)) is not { } group)
            {
                var known = replication.Groups;
                throw new ProblemException(Problem.NoSuchGroup(
                    ShardOf(Name(context)) is (_, var keyspace) ? $"group '{Name(context)}' holds a shard: its keys are those of keyspace '{keyspace}'"
                    : known.Count == 0 ? $"there is no group '{Name(context)}': the configuration has only keyspaces ({string.Join(", ", replication.Keyspaces)})"
                    : $"there is no group '{Name(context)}': there are {string.Join(", ", known.Take(MaxNamed))}{(known.Count > MaxNamed ? " and others" : "")}"));
            }

            if (group.IsLossy)
                context.Response.Headers[LossyHeader] = "true";
            return group;
        }
    }

    private static string Name(HttpContext context) => (string)context.Request.RouteValues["group"]!;

    /// <summary>Turns every failed request into a problem document.</summary>
    private static async Task AnswerProblemsAsync(HttpContext context, RequestDelegate next, ILogger log)
    {
        context.Response.Headers.CacheControl = "no-cache";     // a cache may keep an answer, but must check it before each use
        try
        {
            await next(context);
        }
        catch (Exception) when (context.RequestAborted.IsCancellationRequested)
        {
            // The client has gone.
        }
        catch (Exception e) when (!context.Response.HasStarted)
        {
            var problem = e switch
            {
                ProblemException refused => refused.Problem,
                OperationFailedException failed => Problem.Of(failed.Outcome, failed.Message),
                Microsoft.AspNetCore.Http.BadHttpRequestException bad => new Problem(bad.StatusCode, "bad-request", bad.Message),
                _ => new Problem(500, "internal-error", "an internal error of the node: see its log") { Write = WriteFate.Unknown },
            };
            if (problem.Status == 500)
                log.LogError(e, "{Method} {Path} failed", context.Request.Method, context.Request.Path);
            await problem.WriteAsync(context);
        }
    }

    private static Problem NoRoute(HttpContext context) => context.Response.StatusCode switch
    {
        404 => new Problem(404, "no-such-path", $"there is nothing at {context.Request.Path}"),
        405 => new Problem(405, "method-not-allowed", $"{context.Request.Method} is not possible here: use {context.Response.Headers.Allow}"),
        var status => new Problem(status, "bad-request", ReasonPhrases.GetReasonPhrase(status)),
    };
}
