using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Yarp.ReverseProxy.Forwarder;

namespace Actors.HttpCache.Fetching;

/// <summary>Gets a response from the application's own endpoints, with a copy of the client's request.</summary>
internal sealed class EndpointFetcher(CacheKey key, RequestDelegate endpoints, IHttpContextFactory contexts) : IFetcher
{
    public CacheKey Key => key;
    public long TrustedFrom => long.MinValue;
    public int Tier => 0;

    public bool KnowsUser(HttpContext client) => IsSignedIn(client);

    public Task PassAsync(HttpContext client)
    {
        VariantTags.RestoreConditions(client.Request.Headers);
        return endpoints(client);
    }

    public Func<Task> Prepare(HttpContext client, HeaderDictionary headers, FetchResponse response)
    {
        var (features, endpoint, user, items) = (Copy(client, headers), client.GetEndpoint(), client.User, client.Items.ToArray());
        var routeValues = new RouteValueDictionary(client.Request.RouteValues);
        features.Set<IHttpResponseFeature>(response);
        features.Set(response);
        features.Set(response.CreateBody());
        features.Set<IHttpRequestLifetimeFeature>(new Lifetime(response.Abort));
        features.Set<IHttpRequestBodyDetectionFeature>(new NoBody());
        return async () =>
        {
            var context = contexts.Create(features);
            context.Response.OnCompleted(() =>
            {
                contexts.Dispose(context);
                return Task.CompletedTask;
            });
            context.Response.OnStarting(async () =>
            {
                response.IsOwnError = features.Get<IForwarderErrorFeature>() is not null;
                var metadata = context.GetEndpoint()?.Metadata ?? EndpointMetadataCollection.Empty;
                response.IsForKnownUser = IsSignedIn(context) || await NeedsAuthorizationAsync(context, metadata);
                response.AllowsSharing = metadata.GetMetadata<AllowSharedCacheAttribute>() is not null;
            });
            context.SetEndpoint(endpoint);
            (context.Request.RouteValues, context.User) = (routeValues, user);
            foreach (var (name, value) in items)
                context.Items[name] = value;
            await endpoints(context);
            await context.Response.CompleteAsync();
        };
    }

    private static bool IsSignedIn(HttpContext context) => context.User.Identities.Any(identity => identity.IsAuthenticated);

    private static async ValueTask<bool> NeedsAuthorizationAsync(HttpContext context, EndpointMetadataCollection metadata)
    {
        if (metadata.GetMetadata<IAllowAnonymous>() is not null)
            return false;
        if (metadata.Any(each => each is IAuthorizeData or AuthorizationPolicy or IAuthorizationRequirementData))
            return true;
        var policies = context.RequestServices.GetService<IAuthorizationPolicyProvider>();
        return policies is not null && await policies.GetFallbackPolicyAsync() is not null;
    }

    private static FeatureCollection Copy(HttpContext client, HeaderDictionary headers)
    {
        var features = new FeatureCollection();
        features.Set<IHttpRequestFeature>(new HttpRequestFeature
        {
            Method = HttpMethods.Get,
            Protocol = client.Request.Protocol,
            Scheme = client.Request.Scheme,
            PathBase = client.Request.PathBase.Value ?? "",
            Path = client.Request.Path.Value ?? "",
            QueryString = client.Request.QueryString.Value ?? "",
            RawTarget = client.Features.Get<IHttpRequestFeature>()?.RawTarget ?? "",
            Headers = headers,
        });
        features.Set<IHttpConnectionFeature>(new HttpConnectionFeature
        {
            ConnectionId = client.Connection.Id,
            LocalIpAddress = client.Connection.LocalIpAddress,
            LocalPort = client.Connection.LocalPort,
            RemoteIpAddress = client.Connection.RemoteIpAddress,
            RemotePort = client.Connection.RemotePort,
        });
        return features;
    }

    private sealed class Lifetime(CancellationTokenSource abort) : IHttpRequestLifetimeFeature
    {
        public CancellationToken RequestAborted { get; set; } = abort.Token;
        public void Abort() => abort.Cancel();
    }

    private sealed class NoBody : IHttpRequestBodyDetectionFeature
    {
        public bool CanHaveBody => false;
    }
}
