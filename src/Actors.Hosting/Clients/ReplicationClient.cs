using Actors.Replication.Operations;

namespace Actors.Hosting;

/// <summary>A client of groups on other nodes, for an application that replicates nothing itself.</summary>
/// <example>
/// <code>
/// await using var cluster = await ReplicationClient.ConnectAsync("n1:4051,n2:4051");
/// await cluster.KeyValue("default").PutAsync("greeting", "hello");
/// </code>
/// </example>
public static class ReplicationClient
{
    /// <inheritdoc cref="ConnectAsync(string, ConnectionOptions, CancellationToken)"/>
    public static Task<ReplicationConnection> ConnectAsync(string seeds, CancellationToken cancellation = default) =>
        ConnectAsync(seeds, new ConnectionOptions(), cancellation);

    /// <summary>Connects to a cluster, and follows its nodes as they come and go. Keep one connection for the whole process.</summary>
    /// <param name="seeds">The <c>host:port</c> of one or more nodes, separated by commas.</param>
    /// <exception cref="ArgumentException">An address or an option is not valid.</exception>
    /// <exception cref="OperationFailedException">No node has answered within the time-out of a request.</exception>
    public static Task<ReplicationConnection> ConnectAsync(
        string seeds, ConnectionOptions options, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(seeds);
        ArgumentNullException.ThrowIfNull(options);
        return ReplicationConnection.OpenAsync(options.SetupFor(seeds), cancellation);
    }
}
