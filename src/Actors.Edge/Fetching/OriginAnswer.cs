using Actors.Edge.Serving;
using Actors.Edge.Signing;
using Actors.HttpCache.Values;

namespace Actors.Edge.Fetching;

/// <summary>Changes the headers of a response once, at the edge that has asked the origin.</summary>
internal static class OriginAnswer
{
    public static HttpResponseMessage Adapt(HttpResponseMessage response, HttpMethod method, Visit visit)
    {
        var (headers, behavior) = (response.Headers, visit.Route.Behavior);
        if (headers.NonValidated.TryGetValues("Set-Cookie", out var cookies))
        {
            // The cookies of a signature are for the edges, so an origin sets them although it never gets them.
            var filter = behavior.CookiesFor(method.Method);
            string[] kept = [.. cookies.Where(cookie => filter.Passes(cookie) || Signature.IsCookie(cookie))];
            headers.Remove("Set-Cookie");
            foreach (var cookie in kept)
                headers.TryAddWithoutValidation("Set-Cookie", cookie);
        }

        headers.Remove(Freshness.OriginAgeHeader);
        if (behavior.Cache.IsCached && headers.NonValidated.TryGetValues("Age", out var age))
            headers.TryAddWithoutValidation(Freshness.OriginAgeHeader, age);
        behavior.OriginNames.Replace(response, visit.Viewer);
        return response;
    }
}
