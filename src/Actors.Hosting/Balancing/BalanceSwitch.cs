using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Sharding;

namespace Actors.Hosting;

/// <summary>Whether the copies of shards move by themselves, and which nodes should hold none. This is stored beside the maps of the keyspaces, so it is the same on all nodes and outlives them.</summary>
internal static class BalanceSwitch
{
    private const string Key = ReservedGroups.Prefix + "balance";       // no keyspace has such a name
    private const string Off = "off";
    private const string Drained = ReservedGroups.Prefix + "drained";

    /// <summary>Null when the group with the maps does not answer.</summary>
    public static async Task<bool?> IsOnAsync(IReplication replication)
    {
        var read = await Maps(replication).GetAsync(Key).ConfigureAwait(false);
        return read.Outcome is Outcome.Ok ? read.Value.ToText() != Off : null;
    }

    public static Task<WriteResult> SetAsync(IReplication replication, bool isOn) => Maps(replication).PutAsync(Key, isOn ? "on" : Off);

    /// <summary>The nodes that should hold no shards; null when the group with the maps does not answer.</summary>
    public static async Task<IReadOnlyList<string>?> DrainedAsync(IReplication replication)
    {
        var read = await Maps(replication).GetAsync(Drained).ConfigureAwait(false);
        return read.Outcome is Outcome.Ok ? Names(read) : null;
    }

    /// <summary>Begins or ends to keep a node free of shards.</summary>
    public static async Task<WriteResult> DrainAsync(IReplication replication, string node, bool isDrained)
    {
        while (true)
        {
            var read = await Maps(replication).GetAsync(Drained).ConfigureAwait(false);
            if (read.Outcome is not Outcome.Ok)
                return new WriteResult(new GroupReply(read.Outcome, default, 0, default, read.Error));
            var nodes = Names(read).Where(other => other != node).Concat(isDrained ? [node] : []).Order(StringComparer.Ordinal);
            var written = await Maps(replication).PutAsync(Drained, string.Join(' ', nodes), read.Found ? Precondition.IfRevision(read.Revision) : Precondition.IfMissing).ConfigureAwait(false);
            if (!written.ConditionFailed)
                return written;
        }
    }

    private static string[] Names(GetResult read) => read.Value.ToText().Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private static KeyValueClient Maps(IReplication replication) => new(replication.Group(ShardMaps.Group));
}
