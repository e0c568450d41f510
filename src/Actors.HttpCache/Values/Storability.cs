using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;

namespace Actors.HttpCache.Values;

/// <summary>Whether a shared cache may keep a response (RFC 9111, section 3).</summary>
internal static class Storability
{
    /// <summary>Statuses that may be kept without a stated lifetime (RFC 9110, section 15.1). 206 is left out: a part is stored by the rules for its whole object.</summary>
    public static bool AllowsGuess(int status) => status is 200 or 203 or 204 or 300 or 301 or 308 or 404 or 405 or 410 or 414 or 501;

    /// <summary>The answer for a request with these headers.</summary>
    public static bool Allows(IHeaderDictionary request, int status, IHeaderDictionary response, Freshness freshness)
    {
        var control = CacheControl.OfResponse(response);
        if (CacheControl.OfRequest(request).NoStore)
            return false;
        if (request.Authorization.Count > 0 && !control.Public && !control.MustRevalidate && control.SharedMaxAge is null)
            return false;
        if (request.Cookie.Count > 0 && !freshness.IsExplicit && !HeaderList.Split(response.Vary).Contains("Cookie", StringComparer.OrdinalIgnoreCase))
            return false;
        return AllowsForAnybody(status, response, freshness);
    }

    /// <summary>Whether a copy that was stored under laxer rules may be one user's answer.</summary>
    /// <remarks>The laxest ones looked for personal headers only where a setting gives the lifetime, and never for a part.</remarks>
    public static bool MayBePersonalIfLegacy(int status, Freshness freshness)
    {
        if (freshness.IsExplicit || freshness.AlwaysValidate || status == StatusCodes.Status206PartialContent)
            return !(freshness.IsPublic && freshness.OriginAllowsReuse);
        return !freshness.IsImposed || freshness.Lifetime <= TimeSpan.Zero;
    }

    /// <summary>The part of the answer that does not depend on the request.</summary>
    public static bool AllowsForAnybody(int status, IHeaderDictionary response, Freshness freshness)
    {
        var control = CacheControl.OfResponse(response);
        if (status is < 200 or 206 or 304 || control.Private || response.SetCookie.Count > 0)
            return false;

        // "no-store, must-understand" tells only those caches not to store that do not know the status (RFC 9111, section 5.2.2.3).
        if (control.MustUnderstand ? ReasonPhrases.GetReasonPhrase(status).Length == 0 : control.NoStore)
            return false;

        // A client's address is in no key.
        if (HeaderList.Split(response.Vary).Any(name => name == "*" || name.Equals("X-Forwarded-For", StringComparison.OrdinalIgnoreCase)))
            return false;
        if (!AllowsGuess(status) && !freshness.IsExplicit && !control.Public)
            return false;

        // A stream of events has no end, and a later client must not get its past.
        if (!freshness.IsExplicit && MediaTypes.IsEvents(response.ContentType))
            return false;

        // Without a lifetime, a response is worth its space only if the origin can confirm it.
        return freshness.Lifetime > TimeSpan.Zero || response.ETag.Count > 0 || response.LastModified.Count > 0;
    }
}
