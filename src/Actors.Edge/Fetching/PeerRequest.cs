using System.Net;
using Actors.Edge.Serving;
using Actors.HttpCache.Forwarding;
using Microsoft.AspNetCore.Http;

namespace Actors.Edge.Fetching;

/// <summary>The roles on the way from a viewer to the origin. Each role asks only a later one, so requests never go in a circle.</summary>
internal enum Role
{
    Edge,
    Owner,
    Shield,

    /// <summary>Passes a request on to the origin, past its cache, for an edge whose own path is dead.</summary>
    Relay,

    /// <summary>Takes the second copy of an object from its owner, and asks nobody else. <c>DELETE</c> removes it.</summary>
    Deputy,
}

/// <summary>The header with which one edge asks another for an object.</summary>
/// <param name="Role">Of the asked edge.</param>
/// <param name="Edition">The revision of the distribution's settings. Both edges must use the same.</param>
/// <param name="Fence">See <see cref="Following.Follower.Fence"/>.</param>
internal sealed record PeerRequest(Role Role, string Distribution, long Edition, long Fence)
{
    public const string Header = "Actors-Edge";

    /// <summary>An answer with this header (RFC 9209) is an error of an edge, and not the origin's answer.</summary>
    public const string Failure = "Proxy-Status";

    private const string ByProxy = "by-proxy";
    private const string Checked = "checked";

    /// <summary>The viewer has come through a trusted proxy.</summary>
    public bool IsByProxy { get; init; }

    public Viewer? Viewer { get; init; }

    /// <summary>The sender takes <see cref="LegacyAnswers.Mark"/> out of the answer. The last release sends its own only then.</summary>
    public bool WantsMark { get; init; }

    public static string FailureOf(string error) => $"actors; error={error}";

    /// <summary>Reads the header and removes it. Null if the request is not one of an edge.</summary>
    public static PeerRequest? Take(HttpRequest request) =>
        request.Headers.Remove(Header, out var text) && text.ToString().Split(' ') is [var name, var id, var first, var second, .. var rest]
        && Enum.TryParse<Role>(name, out var role) && Allows(role, request.Method)
        && long.TryParse(first, out var edition) && long.TryParse(second, out var fence)
            ? new PeerRequest(role, id, edition, fence)
            {
                Viewer = ViewerOf(rest),
                WantsMark = rest is [_, _, _, Checked, ..],
                IsByProxy = rest is [_, _, _, _, .., ByProxy],
            }
            : null;

    public Viewer ViewerAt(Site site) => Viewer ?? new Viewer(Uri.UriSchemeHttp, site.Host, null);

    public override string ToString() => $"{Role} {Distribution} {Edition} {Fence}"
        + (Viewer is null ? "" : $" {Viewer.Scheme} {Viewer.Host} {Viewer.Address?.ToString() ?? "-"}")
        + (WantsMark ? $" {Checked}" : "") + (Viewer?.StickyOrigin is { } position ? $" {position}" : "")
        + (IsByProxy ? $" {ByProxy}" : "");

    private static bool Allows(Role role, string method) => role switch
    {
        Role.Relay => true,
        Role.Deputy => method is "GET" or "HEAD" or "DELETE",
        Role.Owner or Role.Shield => method is "GET" or "HEAD",
        _ => false,
    };

    private static Viewer? ViewerOf(string[] words) => words is [("http" or "https") and var scheme, var host, var text, ..]
        ? new Viewer(scheme, host, IPAddress.TryParse(text, out var address) ? address : null)
        {
            StickyOrigin = words is [_, _, _, _, var last, ..] && int.TryParse(last, out var position) ? position : null,
        }
        : null;
}
