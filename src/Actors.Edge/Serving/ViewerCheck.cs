using System.Net;
using Actors.Edge.Settings;

namespace Actors.Edge.Serving;

/// <summary>Checks one request against the <see cref="ViewerLimits"/> of each behavior that it touches.</summary>
internal sealed class ViewerCheck(IPAddress? address)
{
    private readonly List<RateLimit> _counted = [];

    /// <returns>Null when the request may pass.</returns>
    public OwnAnswer? Check(Route route)
    {
        var refusal = Check(route, route.Behavior.Limits);
        foreach (var hidden in route.Hidden)
            refusal ??= Check(route, hidden.OwnGuards.Limits);
        return refusal;
    }

    private OwnAnswer? Check(Route route, ViewerLimits? limits)
    {
        if (limits is null)
            return null;
        if (!limits.Allows(address))
            return new(403, "This path is not open to the viewer's address.");
        if (limits.Rate is not { } rate || _counted.Contains(rate))
            return null;
        _counted.Add(rate);
        return route.Site.Limiters.TryAcquire(route.Site.Id, rate, address)
            ? null
            : new(429, "The viewer has sent too many requests (rate-limit).", ("Retry-After", $"{rate.RetrySeconds}"));
    }
}
