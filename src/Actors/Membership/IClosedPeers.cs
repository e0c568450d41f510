namespace Actors.Membership;

/// <summary>An <see cref="IPeers"/> that sees connections end.</summary>
internal interface IClosedPeers
{
    /// <summary>True when the other side has lately closed or reset the connection to <paramref name="node"/>, and is not back.</summary>
    /// <remarks>A kernel does that when a process ends, however busy it is. But so may a proxy, so no safety depends on it.</remarks>
    bool HasClosed(NodeId node);
}
