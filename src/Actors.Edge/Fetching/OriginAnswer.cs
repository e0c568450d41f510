using System.Net;
using Actors.Edge.Serving;
using Actors.Edge.Settings;
using Actors.HttpCache.Values;

namespace Actors.Edge.Fetching;

/// <summary>Changes the headers of a response once, at the edge that has asked the origin.</summary>
internal static class OriginAnswer
{
    public static HttpResponseMessage Adapt(HttpResponseMessage response, HttpMethod method, string origin, Visit visit)
    {
        var behavior = visit.Route.Behavior;
        visit.Route.CookiesFor(method.Method).Apply(response);
        if (!OriginAddress.IsBucket(origin))
            behavior.NamesOf(origin).Replace(response, visit.Viewer);
        if (visit.Rewrite is { } rule && response.Headers.NonValidated.TryGetValues("Location", out var location))
        {
            response.Headers.Remove("Location");
            response.Headers.TryAddWithoutValidation("Location", rule.ForViewer(location.ToString(), visit.Viewer.Site));
        }

        foreach (var name in behavior.Vary)
            response.Headers.TryAddWithoutValidation("Vary", name);
        return response;
    }

    /// <summary>Other edges take these headers for the word of this edge.</summary>
    public static void PrepareForEdges(HttpResponseMessage response, Behavior behavior)
    {
        var headers = response.Headers;
        headers.Remove(PeerRequest.Failure);
        headers.Remove(Freshness.OriginAgeHeader);
        if (behavior.Cache.IsCached && headers.NonValidated.TryGetValues("Age", out var age))
            headers.TryAddWithoutValidation(Freshness.OriginAgeHeader, age);
    }

    public static string? VersionOf(HttpResponseMessage response) => response.StatusCode is HttpStatusCode.OK or HttpStatusCode.NotModified
        && (response.Headers.NonValidated.TryGetValues("ETag", out var version)
            || response.Content.Headers.NonValidated.TryGetValues("Last-Modified", out version))
            ? version.ToString()
            : null;
}
