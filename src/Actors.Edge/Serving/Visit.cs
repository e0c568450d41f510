using Actors.Edge.Fetching;
using Actors.HttpCache.Forwarding;
using Microsoft.AspNetCore.Http;

namespace Actors.Edge.Serving;

/// <summary>The edge's decisions about one request. They are made when the request arrives, and a fetch takes them over.</summary>
/// <param name="Target">The path and query, as they are in the key.</param>
/// <param name="Hops">The edges to ask after a miss, each only if those before it fail. The origin comes last.</param>
/// <param name="TrustedFrom">Null when the edge may use all its copies. See <see cref="Following.Follower.TrustedFrom"/>.</param>
/// <param name="IsForRange">The client wants a part, and will probably want more parts.</param>
internal sealed record Visit(Route Route, string Target, Lazy<IReadOnlyList<Hop>> Hops, long? TrustedFrom, bool IsForRange)
{
    public required Viewer Viewer { get; init; }

    public string Key => Route.KeyPrefix + Target;

    /// <summary>This edge's role for the object: the role before that of the first edge that it asks.</summary>
    public Role Role => Hops.Value is [var first, ..] ? first.Role - 1 : Role.Shield;

    public static Visit Of(HttpContext context) => (Visit)context.Items[typeof(Visit)]!;

    public void AttachTo(HttpContext context) => context.Items[typeof(Visit)] = this;
}
