using Actors.Replication.Operations;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.Timeouts;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Actors.Hosting.Http;

/// <summary>
/// The routes below one prefix. Each endpoint checks its request and answers its errors, so the host needs no middleware.
/// </summary>
/// <param name="prefix">Such as <c>/actors</c>. Empty for the root.</param>
/// <param name="services">The services of the host.</param>
internal sealed class ApiMount(string prefix, IServiceProvider services)
{
    private readonly ILogger _log = services.GetRequiredService<ILogger<ApiMount>>();

    /// <summary>True when the routes may answer without tokens and without a policy.</summary>
    public bool MayBeOpen { get; init; }

    /// <summary>Maps all routes. Returns those that a policy may guard.</summary>
    /// <param name="endpoints">The routes of the host.</param>
    /// <param name="ownsPrefix">True when the host has no other routes below the prefix.</param>
    public RouteGroupBuilder Map(IEndpointRouteBuilder endpoints, bool ownsPrefix)
    {
        // The limits and caches of an application do not fit event streams, backups and answers that depend on a token.
        object[] metadata = [new DisableRequestTimeoutAttribute(), new OutputCacheAttribute { NoStore = true }];
        var guarded = endpoints.MapGroup(prefix).WithMetadata(metadata).ExcludeFromDescription();
        var open = endpoints.MapGroup(prefix).WithMetadata(metadata).ExcludeFromDescription().AllowAnonymous();
        foreach (var path in services.GetRequiredService<RouteTable>().Routes.GroupBy(route => route.Path))
        {
            var group = path.First().IsHealthCheck ? open : guarded;
            foreach (var route in path)
            {
                var endpoint = group.Map(route.Path, Serve(route)).WithMetadata(route);
                if (!route.TakesAnyMethod)
                    endpoint.WithMetadata(new HttpMethodMetadata(MethodsOf(route)));
            }

            if (path.Any(route => route.TakesAnyMethod))
                continue;
            var refusal = Serve(path.First() with { Right = Right.Any, Handle = request => RefuseMethod(request.Context, path) });
            group.Map(path.Key, refusal);
            open.MapMethods(path.Key, [HttpMethods.Options], refusal);      // a browser sends no login with a preflight request
        }

        var unknown = new ApiRoute(
            "GET", "", Right.Any, "", "", request => throw new ProblemException(Problem.NoSuchPath(request.Context)));
        guarded.Map(ownsPrefix ? "/{**rest}" : "/v1/{**rest}", Serve(unknown));
        return guarded;
    }

    private static string[] MethodsOf(ApiRoute route) =>
        route.Method == HttpMethods.Get ? [route.Method, HttpMethods.Head] : [route.Method];

    private static Task RefuseMethod(HttpContext context, IEnumerable<ApiRoute> routes)
    {
        var allowed = context.Response.Headers.Allow = string.Join(", ", routes.SelectMany(MethodsOf).Order(StringComparer.Ordinal));
        throw new ProblemException(new Problem(405, "method-not-allowed", $"{context.Request.Method} is not possible here: use {allowed}"));
    }

    private RequestDelegate Serve(ApiRoute route) => async context =>
    {
        RequestSpan.Redact(context);
        context.Response.Headers.CacheControl = "no-cache";     // a cache may keep an answer, but must check it before each use
        try
        {
            var request = new ApiRequest(context, services);
            var guard = request.Get<ApiGuard>();
            if (guard.AnswersPreflight(context))
                return;
            using var admission = guard.Admit(request, route, MayBeOpen);
            if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } size)
                size.MaxRequestBodySize = null;     // each route has its own limit
            using var ticket = route.Right is Right.Write
                ? new BodyAdmission.Ticket(request.Get<BodyAdmission>(), request.ScopeOfPath?.Name ?? "")
                : null;
            context.Features.Set(ticket);
            await route.Handle(request);
        }
        catch (Exception) when (context.RequestAborted.IsCancellationRequested)
        {
            // The client has gone.
        }
        catch (Exception e) when (!context.Response.HasStarted)
        {
            var problem = ProblemOf(e);
            if (problem.Status == 500)
                _log.LogError(e, "{Method} {Path} failed", context.Request.Method, context.Request.Path);
            await problem.WriteAsync(context);
        }
    };

    public static Problem ProblemOf(Exception e) => e switch
    {
        ProblemException refused => refused.Problem,
        OperationFailedException { IsMisuse: true } wrong => new Problem(400, "bad-request", wrong.Message),
        OperationFailedException failed => Problem.Of(failed.Outcome, failed.Message),
        BadHttpRequestException bad => new Problem(bad.StatusCode, "bad-request", bad.Message),
        _ => new Problem(500, "internal-error", "an internal error of the node: see its log") { Write = WriteFate.Unknown },
    };
}
