namespace Actors.Edge.Fetching;

/// <summary>This edge or a later one has waited for <c>origin-timeout</c>. No other edge waits again for the same request.</summary>
internal sealed class OriginTimeoutException() : IOException("The origin does not answer in time.")
{
    /// <summary>The value of <see cref="PeerRequest.Failure"/> that tells the asking edge.</summary>
    public static readonly string Mark = PeerRequest.FailureOf("http_response_timeout");
}
