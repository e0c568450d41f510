using System.Collections.Concurrent;
using System.Text.Json;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Akka.Event;

namespace Actors.Clustering;

/// <summary>The group in which store formats 3 to 5 keep the created groups. A new cluster does not have it.</summary>
/// <remarks>
/// Each node copies the entries that it sees into the root. The group stays, because a write from before the root may be committed at
/// any later time.
/// </remarks>
/// <param name="self">This node.</param>
/// <param name="start">Starts the group of an entry.</param>
/// <param name="log">Gets the entries that cannot be read.</param>
internal sealed class ReleasedCatalog(IGroupHost self, ClusterMetadata metadata, Action<Definition> start, ILoggingAdapter log)
{
    public static readonly GroupId Group = new(ReservedGroups.Prefix + "groups");

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    private readonly ConcurrentDictionary<string, Definition> _entries = [];        // until the root has them

    private LocalRoot Local => metadata.Local;

    /// <summary>Starts the group as soon as the cluster turns out to have it.</summary>
    /// <param name="settings">Makes its settings.</param>
    /// <param name="isExpected">True when this program has always started it in those formats.</param>
    public void StartIfNeeded(Func<GroupSettings> settings, bool isExpected) => self.Jobs.Start($"look for {Group}", async stop =>
    {
        for (var copy = Local.Copy; copy.Group(Group) is null && !Local.Held.ContainsKey(Group); copy = Local.Copy)
        {
            if (isExpected && Local is { IsReleased: true, Identity: null })
                break;
            if (copy.Cluster.IsSettled && Local.IsRegistered)
                return;
            await Task.Delay(Pause, self.Time, stop).ConfigureAwait(false);
        }

        var table = new ClusterTable(self.AddGroup(settings()));
        self.Jobs.Repeat($"follow {Group}", Pause, end => table.FollowAsync("", OnEntry, end));
        self.Jobs.Repeat($"copy {Group} into the root", 5 * Pause, _ => CopyAsync());
    });

    /// <summary>Gives the root the entries that it lacks. The record of a deleted group keeps its entry out.</summary>
    public async Task CopyAsync()
    {
        foreach (var key in _entries.Keys.Where(Local.Copy.Created.ContainsKey))
            _entries.TryRemove(key, out _);
        if (Missing(Local.Copy).Any())
            await metadata.Table.ChangeAsync(Missing).ConfigureAwait(false);

        IEnumerable<RootRow> Missing(RootCopy copy) => _entries.Values
            .Where(entry => copy.Cluster.IsSettled && !copy.Created.ContainsKey(entry.Key))
            .OrderBy(entry => entry.Name, StringComparer.Ordinal).Select(entry => entry.ToRow());
    }

    private void OnEntry(string name, ReadOnlyMemory<byte> value)
    {
        try
        {
            var settings = JsonSerializer.Deserialize<Dictionary<string, string>>(value.Span) ?? [];
            var entry = new Definition(new GroupId(name).Value, IsKeyspace: false, settings);
            start(_entries[entry.Key] = entry);
        }
        catch (Exception e) when (e is ArgumentException or JsonException)
        {
            log.Error("created group '{0}' cannot be started: {1}", name, e.Message.ReplaceLineEndings(" "));
        }
    }
}
