namespace Actors.Hosting.Http;

/// <summary>The settings of the HTTP API in an application. They add to those of the block <c>actors.http</c>.</summary>
public sealed class ReplicationApiOptions
{
    /// <summary>
    /// The file with the named tokens, as <c>actors token new</c> writes it. Null, the default, stands for <c>actors.http.tokens</c>, or
    /// else the file <c>tokens</c> in the TLS folder. <c>WithReplicationApi</c> also takes the file of <c>AddReplicationApi</c>.
    /// </summary>
    public string? TokensFile { get; set; }

    /// <summary>
    /// True lets mapped routes start without tokens and without an authorization policy. Anybody who can reach them can then read, change
    /// and destroy all data. Tokens are still required if the node has any.
    /// </summary>
    public bool AllowUnauthenticated { get; set; }

    /// <summary>Host names under which the API is reached, as <c>actors.http.hosts</c>.</summary>
    public IList<string> Hosts { get; } = [];

    /// <summary>The origins of other web pages that may use the API, as <c>actors.http.origins</c>.</summary>
    public IList<string> Origins { get; } = [];

    /// <summary>
    /// The base URL at which operators reach this node and no other, with the prefix. The status shows it. Null, the default, stands for
    /// the address at which the server listens.
    /// </summary>
    public Uri? Url { get; set; }
}
