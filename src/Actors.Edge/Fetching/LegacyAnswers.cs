using Actors.Edge.Serving;
using Actors.HttpCache.Forwarding;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;

namespace Actors.Edge.Fetching;

/// <summary>Judges the answers of edges of the last release, which may have stored one user's answer for all.</summary>
internal static class LegacyAnswers
{
    /// <summary>In <see cref="PeerRequest.Header"/> of an answer: its edge shares a personal answer only if that is public.</summary>
    public const string Mark = "public-only";

    /// <param name="response">An answer without the <see cref="Mark"/>.</param>
    public static bool MayBeOfOtherUser(HttpResponseMessage response, Visit visit, DateTimeOffset now)
    {
        var headers = ReceivedHeaders.Of(response);
        var status = (int)response.StatusCode;
        if (status == StatusCodes.Status304NotModified)
            status = StatusCodes.Status200OK;       // an edge sends all headers of its copy with a 304

        // Cache-Status tells only of the first part of a range.
        var isFromOrigin = status != StatusCodes.Status206PartialContent
            && !HeaderList.Split(headers["Cache-Status"]).Any(entry => IsOfCopy(entry.Split("; "), status));
        if (isFromOrigin)
            return false;
        var freshness = visit.Route.Site.BehaviorFor(visit.Key.Path).Limit(status, Freshness.Of(status, headers, now, now));
        return Storability.MayBePersonalIfLegacy(status, freshness);
    }

    /// <summary>This entry of <c>Cache-Status</c> (RFC 9211) is of an edge that did not fetch the body for this very request.</summary>
    private static bool IsOfCopy(string[] entry, int status) => entry switch
    {
        [not "actors", ..] or [_, "fwd=bypass" or "fwd=uri-miss" or "fwd=vary-miss"] => false,
        _ => entry.Contains("collapsed") || !entry.Contains($"fwd-status={status}"),
    };
}
