using System.Text;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;

namespace Actors.Sharding;

/// <summary>Whether the copies of shards move by themselves, and which nodes should hold none.</summary>
/// <remarks>
/// This is stored beside the maps of the keyspaces, so it is the same on all nodes and outlives them. Each method throws an
/// <see cref="OperationFailedException"/> when that group does not answer.
/// </remarks>
internal sealed class BalanceSwitch(ClusterTable table)
{
    private const string Key = ReservedGroups.Prefix + "balance";       // no keyspace has such a name
    private const string Off = "off";
    private const string Drained = ReservedGroups.Prefix + "drained";

    public async Task<bool> IsOnAsync() => TextOf(await table.ReadAsync(Key).ConfigureAwait(false)) != Off;

    public Task SetAsync(bool isOn) => ChangeAsync(Key, _ => isOn ? "on" : Off);

    /// <summary>The nodes that should hold no shards.</summary>
    public async Task<IReadOnlyList<NodeId>> DrainedAsync() =>
        [.. Names(TextOf(await table.ReadAsync(Drained).ConfigureAwait(false))).Select(name => new NodeId(name))];

    /// <summary>Begins or ends to keep a node free of shards.</summary>
    public Task DrainAsync(NodeId node, bool isDrained) => ChangeAsync(Drained, text =>
        string.Join(' ', Names(text).Where(other => other != node.Value).Concat(isDrained ? [node.Value] : [])
            .Order(StringComparer.Ordinal)));

    private Task ChangeAsync(string key, Func<string, string> change) =>
        table.ChangeAsync(key, stored =>
            change(TextOf(stored)) is var next && next == TextOf(stored) ? null : Encoding.UTF8.GetBytes(next));

    private static string[] Names(string text) => text.Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private static string TextOf(byte[]? stored) => Encoding.UTF8.GetString(stored ?? []);
}
