using System.Net;
using System.Text;
using System.Text.Unicode;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Matching;

namespace Actors;

/// <summary>Refuses a request whose route value would not be what its caller has meant.</summary>
/// <remarks>
/// The web server decodes a path, except for <c>%2F</c> and for bytes that are no UTF-8. So the ids <c>a/b</c> and <c>a%2Fb</c> would both
/// arrive as <c>a%2Fb</c>. To decode the rest would give slashes to routes that rely on having none.
/// </remarks>
internal sealed class ExactRouteValues : MatcherPolicy, IEndpointSelectorPolicy
{
    /// <summary>After the policies that choose among the endpoints.</summary>
    public override int Order => int.MaxValue;

    public bool AppliesToEndpoints(IReadOnlyList<Endpoint> endpoints) => endpoints.Any(endpoint => ParametersOf(endpoint).Any());

    public Task ApplyAsync(HttpContext httpContext, CandidateSet candidates)
    {
        if (!HasUndecodedEscape(httpContext.Features.Get<IHttpRequestFeature>()?.RawTarget ?? ""))
            return Task.CompletedTask;
        for (var index = 0; index < candidates.Count; index++)
        {
            if (!candidates.IsValidCandidate(index))
                continue;
            var values = candidates[index].Values;
            var ambiguous = ParametersOf(candidates[index].Endpoint)
                .FirstOrDefault(name => values?[name] is string text && text.Contains('%'));
            if (ambiguous is not null)
                candidates.ReplaceEndpoint(index, RefusalOf(ambiguous), values);
        }

        return Task.CompletedTask;
    }

    private static bool HasUndecodedEscape(string target)
    {
        if (!target.Contains('%'))
            return false;
        var path = target.Split('?')[0];
        var bytes = Encoding.UTF8.GetBytes(path);
        var isText = Utf8.IsValid(WebUtility.UrlDecodeToBytes(bytes, 0, bytes.Length));
        return !isText || path.Contains("%2F", StringComparison.OrdinalIgnoreCase);
    }

    private static Endpoint RefusalOf(string parameter)
    {
        var line = $"'{parameter}' in the path has an encoded slash, or bytes that are no UTF-8: send it in the query or the body";
        return new Endpoint(Results.Problem(line, statusCode: StatusCodes.Status400BadRequest).ExecuteAsync, metadata: null, line);
    }

    // A proxy takes the rest of the path, and passes it on as it is.
    private static IEnumerable<string> ParametersOf(Endpoint endpoint) => endpoint is RouteEndpoint route
        ? route.RoutePattern.Parameters.Where(parameter => !parameter.IsCatchAll).Select(parameter => parameter.Name)
        : [];
}
