using System.Globalization;
using Actors.Edge.Peers;
using Actors.Hosting.Http;

namespace Actors.Node.Up;

/// <summary>The signs of progress of a starting process, for <see cref="StartWait"/>.</summary>
/// <param name="Name">The name of its node.</param>
/// <param name="LogLines">How many lines it has written.</param>
/// <param name="Delay">The total time that its threads have waited for a processor.</param>
internal readonly record struct StartingNode(string Name, long LogLines, TimeSpan Delay);

/// <summary>Finds out what a starting cluster still waits for, and how long there was no progress.</summary>
/// <remarks>
/// A new line in the log of a node that does not answer yet is progress. So is any change in the status of the cluster. Log lines of a node that answers
/// do not count, because it may log at regular intervals. Time in which the nodes waited for a processor does not count either, because the machine may be busy.
/// </remarks>
internal sealed class StartWait
{
    private readonly WorkingTime _time = new();
    private string _signs = "";

    /// <summary>What the cluster waits for, in a few words; null when every group has a primary or a head.</summary>
    public string? Missing { get; private set; } = "the first node to answer";

    /// <summary>How long there has been no progress.</summary>
    public TimeSpan Quiet { get; private set; }

    /// <summary>Adds what is known at the time <paramref name="now"/> since the start.</summary>
    public void Observe(
        TimeSpan now, StatusDocument? status, IReadOnlyList<StartingNode> nodes, NetworkStatus? network = null, string? unhealthy = null)
    {
        var silent = nodes.Where(node => status?.Nodes.Any(known => known.Name == node.Name && known.Reachable) != true).ToArray();
        var edges = network?.Edges
            .Where(edge => edge.State != NetworkStatus.Serving
                || edge.RoundTrips.Count < Math.Min(network.Edges.Count - 1, ProbeRounds.Size))
            .Select(edge => edge.Name).ToList();
        Missing = !ClusterView.IsReady(status) ? Describe(status, silent) : edges is [_, ..] ? $"{string.Join(", ", edges)} to serve" : null;
        Missing ??= unhealthy is null ? null : $"{unhealthy} to be healthy";

        var delay = nodes.Aggregate(TimeSpan.Zero, (sum, node) => sum + node.Delay);
        var signs = string.Join(' ', silent.Select(node => string.Create(CultureInfo.InvariantCulture, $"{node.Name}:{node.LogLines}"))) + " | "
            + string.Join(' ', status?.Groups.SelectMany(group => group.Members.Select(member => $"{group.Name} {member}")) ?? []);
        var counted = _time.SinceLast(now, delay);
        (Quiet, _signs) = (signs != _signs ? TimeSpan.Zero : Quiet + counted, signs);
    }

    private static string Describe(StatusDocument? status, StartingNode[] silent)
    {
        var without = status?.Groups.Where(group => !group.Members.Any(member => Roles.Leads(member.Role))).ToLookup(group => group.Keyspace);
        var shards = without?.Where(keyspace => keyspace.Key is not null).Select(keyspace => $"a primary of {keyspace.Count()} shards of keyspace '{keyspace.Key}'") ?? [];
        var headless = without?[null].Select(group => $"a {(Commands.StatusTable.IsChain(group) ? "head" : "primary")} of group '{group.Name}' ({string.Join(", ", group.Members.Select(member => $"{member.Node} {member.Role}"))})") ?? [];
        string[] answers = silent.Length == 0 ? [] : [$"{string.Join(", ", silent.Select(node => node.Name))} to answer"];
        return string.Join(", ", [.. answers, .. headless, .. shards]) is { Length: > 0 } missing ? missing : "the first group";
    }
}
