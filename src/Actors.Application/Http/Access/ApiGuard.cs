using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Actors.Hosting.Http;

/// <summary>Decides whether a request may use a route: by its host name, the page that sent it, and its token.</summary>
/// <remarks>ASP.NET Core has checked the authorization policy of an endpoint before. Such an endpoint needs no token.</remarks>
internal sealed class ApiGuard(NodeInfo node, TokenStore tokens, ForeignPages pages, ILogger<ApiGuard> log)
{
    private const string Scheme = "Bearer ";

    public const string OnlyForMonitoring =
        "this application has no token, so it serves only health and metrics: set actors.tls.folder, or actors.insecure = on";

    public static bool HasPolicy(Endpoint endpoint) => endpoint.Metadata.GetMetadata<IAllowAnonymous>() is null
        && (endpoint.Metadata.GetMetadata<IAuthorizeData>() is not null
            || endpoint.Metadata.GetMetadata<AuthorizationPolicy>() is not null);

    /// <inheritdoc cref="ForeignPages.AnswersPreflight"/>
    public bool AnswersPreflight(HttpContext context) => pages.AnswersPreflight(context);

    /// <summary>Checks a request and logs it.</summary>
    /// <param name="request">The request.</param>
    /// <param name="route">Its route.</param>
    /// <param name="mayBeOpen">True when a request needs no token while the node has none.</param>
    /// <returns>What must be disposed when the request ends, if anything.</returns>
    /// <exception cref="ProblemException">The request is refused.</exception>
    public IDisposable? Admit(ApiRequest request, ApiRoute route, bool mayBeOpen)
    {
        var context = request.Context;

        // A distribution must not show this API to its viewers, under whichever name its origin leads here.
        if (node.LoopMark is { } mark && $"{context.Request.Headers["CDN-Loop"]}".Contains(mark, StringComparison.Ordinal))
            throw new ProblemException(new Problem(403, "foreign-origin", "the HTTP API of a node cannot be the origin of a distribution"));
        if (route.IsHealthCheck)
            return null;
        var hasPolicy = HasPolicy(context.GetEndpoint()!);
        var needsToken = !hasPolicy && (tokens.IsRequired || !mayBeOpen);
        if (node.IsOnlyForMonitoring && !needsToken && route.Path != RouteTable.MetricsPath)
            throw new ProblemException(new Problem(403, "forbidden", OnlyForMonitoring));

        // A page that reaches this node under its own host name has neither the token nor the cookies of a login.
        if (!(hasPolicy || needsToken) || node.Access.Hosts.Count > 0)
            pages.RequireHost(context);
        // A browser adds cookies to the requests of any page, but never a token.
        if (!needsToken)
            pages.RequireOwnPage(context);
        if (route.Right is Right.None)
            return null;

        var token = TokenOf(context, needsToken);
        if (token is not null && Refusal(token, request, route) is { } refusal)
            throw new ProblemException(new Problem(403, "forbidden", refusal) { Parameter = "Authorization" });
        request.Token = token;
        Log(request, route);
        return token is not null && route.Answers[0].Content == ApiContent.Events ? new Stream(tokens, request, route) : null;
    }

    private static string SecretOf(HttpContext context) => context.Request.Headers.Authorization.ToString() is var given
        && given.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase) ? given[Scheme.Length..].Trim() : "";

    private static string? Refusal(Token token, ApiRequest request, ApiRoute route)
    {
        if (token.Right < route.Right)
            return $"token '{token.Name}' may {Token.Word(token.Right)}, but this request needs the right to {Token.Word(route.Right)}";
        if (token.Scopes.Count == 0 || route.Right is Right.Any)
            return null;
        var concerned = route.Concerns(request);
        if (concerned is { } scope && (token.Scopes.Contains(scope) || IsShardOf(token, scope)))
            return null;
        var subject = concerned?.ToString() ?? "the whole cluster";
        return $"token '{token.Name}' is limited to {string.Join(", ", token.Scopes)}, but this request concerns {subject}";

        bool IsShardOf(Token token, Scope scope) => scope == Scope.Group(scope.Name)
            && request.KeyspaceOfShard(scope.Name) is { } keyspace && token.Scopes.Contains(Scope.Keyspace(keyspace));
    }

    private Token? TokenOf(HttpContext context, bool isNeeded)
    {
        var secret = SecretOf(context);
        var token = secret.Length == 0 ? null : tokens.Find(secret);
        if (token is not null || !isNeeded)
            return token;
        if (secret.Length > 0)
        {
            tokens.ReadAgain();     // a token works as soon as it is in the file
            if (tokens.Find(secret) is { } added)
                return added;
        }

        context.Response.Headers.WWWAuthenticate = "Bearer";
        var isMissing = context.Request.Headers.Authorization.ToString().Length == 0;
        var detail = isMissing ? "this node requires its token: send 'Authorization: Bearer TOKEN'" : "the token is wrong";
        throw new ProblemException(new Problem(401, "no-token", detail) { Parameter = "Authorization" });
    }

    private void Log(ApiRequest request, ApiRoute route)
    {
        var level = route is { Right: Right.Operate, IsRoutine: false } ? LogLevel.Information : LogLevel.Debug;
        if (!log.IsEnabled(level))
            return;
        var (http, address) = (request.Context.Request, request.Context.Connection.RemoteIpAddress);
        var target = http.PathBase + http.Path + http.QueryString;
        log.Log(level, "{Caller} at {Address} requests {Method} {Target}", request.Caller, address, http.Method, target);
    }

    /// <summary>Ends an event stream when its token loses the right to it.</summary>
    private sealed class Stream : IDisposable
    {
        private readonly Lock _ending = new();
        private readonly TokenStore _tokens;
        private readonly ApiRequest _request;
        private readonly ApiRoute _route;
        private readonly string _secret;
        private bool _hasEnded;

        public Stream(TokenStore tokens, ApiRequest request, ApiRoute route)
        {
            (_tokens, _request, _route, _secret) = (tokens, request, route, SecretOf(request.Context));
            tokens.Changed += Check;
            Check();
        }

        public void Dispose()
        {
            _tokens.Changed -= Check;
            lock (_ending)
                _hasEnded = true;       // the server uses the context again for another request
        }

        private void Check()
        {
            lock (_ending)
            {
                if (!_hasEnded && (_tokens.Find(_secret) is not { } token || Refusal(token, _request, _route) is not null))
                    _request.Context.Abort();
            }
        }
    }
}
