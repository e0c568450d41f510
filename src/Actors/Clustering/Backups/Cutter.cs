using Actors.Backups;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Timing;
using Actors.Wire;

namespace Actors.Clustering;

/// <summary>The groups as they were at one real moment. Their replicas keep these states under <paramref name="Id"/>.</summary>
/// <param name="Marks">For each group that is not left out.</param>
internal sealed record Cut(UInt128 Id, DateTimeOffset Time, BackupLayout Layout, IReadOnlyDictionary<GroupId, StateFacts> Marks)
{
    /// <summary>The groups that have stopped because programs lack them, with the other shards of their keyspaces.</summary>
    public IReadOnlyList<GroupId> Unused { get; init; } = [];

    /// <summary>True when the replicas of all groups note their changes from this cut on.</summary>
    public bool IsNoted { get; init; }

    /// <summary>See <see cref="Manifest.Retired"/>.</summary>
    public IEnumerable<string> Retired => Layout.Sets.Where(set => set.Owners.Any(Unused.Contains)).Select(set => set.Name)
        .Union(Layout.Unused);

    public IEnumerable<string> LeftOut => Layout.Sets.SelectMany(set => set.Owners).Except(Marks.Keys).Except(Unused)
        .Select(group => group.Name.Value).Concat(Layout.Unknown.Select(keyspace => keyspace.Name));
}

/// <summary>How to make a <see cref="Cut"/>.</summary>
/// <param name="HoldLimits">One for each try.</param>
/// <param name="Notes">Null when no increment will build on the cut.</param>
internal sealed record CutOrder(BackupOptions Options, IReadOnlyList<TimeSpan> HoldLimits, NoteOrder? Notes);

/// <summary>Holds all groups, and releases them when all holds are committed. No clock decides whether that was a cut.</summary>
internal sealed class Cutter(ILocalGroups self, ClusterMetadata metadata, BackupClients clients, CutOrder order, Random random)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private BackupOptions Options => order.Options;

    /// <summary>Throws unless all groups are up and can note their changes. It holds none of them.</summary>
    public async Task RequireNotesAsync(CancellationToken stop)
    {
        var layout = await ReadLayoutAsync().ConfigureAwait(false);
        if ((await WakeAsync(layout, stop).ConfigureAwait(false)).Old is [var old, ..])
            throw new OperationFailedException(Outcome.Unavailable, $"group '{old.Name}' needs all its nodes up with {VersionNames.Own}");
    }

    public async Task<Cut> CutAsync(CancellationToken stop)
    {
        for (var attempt = 1; ; attempt++)
        {
            var holdLimit = order.HoldLimits[attempt - 1];
            var (cut, why) = await TryAsync(holdLimit, stop).WaitAsync(stop).ConfigureAwait(false);
            if (cut is not null)
                return cut;
            if (attempt == order.HoldLimits.Count)
                throw new OperationFailedException(Outcome.Unavailable, $"the groups did not stand still in {attempt} tries: {why}");
            await self.Time.PauseAsync(holdLimit, stop).ConfigureAwait(false);      // the commands that waited get their turn
        }
    }

    // The root and the maps need no hold. What they say before and after the holds was also true between them.
    private async Task<(Cut? Cut, string Why)> TryAsync(TimeSpan holdLimit, CancellationToken stop)
    {
        var (down, unused, old) = await WakeAsync(await ReadLayoutAsync().ConfigureAwait(false), stop).ConfigureAwait(false);
        var layout = await ReadLayoutAsync().ConfigureAwait(false);
        var id = Incarnation.Draw(random).Value;
        var groups = layout.Sets.SelectMany(set => set.Owners).Except(down).Except(unused);
        var holds = await Task.WhenAll(groups.Select(group => SubmitAsync(group, Operation.Hold(id, holdLimit)))).ConfigureAwait(false);
        var time = self.Time.GetUtcNow();
        var notes = old.Count == 0 ? order.Notes : null;
        var releases = await Task.WhenAll(holds.Select(hold => ReleaseAsync(hold, id, notes))).ConfigureAwait(false);
        if (holds.Concat(releases).Any(step => step.Reply.Outcome is not Outcome.Ok))
        {
            var slowest = holds.Concat(releases).MaxBy(step => step.Took)!;
            return (null, $"the slowest was '{slowest.Group.Name}' with {slowest.Took.TotalMilliseconds:f0} ms, "
                + $"and actors.backup.hold-limit is {holdLimit.TotalMilliseconds:f0} ms");
        }

        var marks = holds.ToDictionary(hold => hold.Group, hold => StateFacts.Of(hold.Reply));
        return (await ReadLayoutAsync().ConfigureAwait(false)).IsUnchangedSince(layout)
            ? (new Cut(id, time, layout, marks) { Unused = unused, IsNoted = notes is not null }, "")
            : (null, "groups began or shards changed meanwhile");
    }

    private async Task<BackupLayout> ReadLayoutAsync()
    {
        var layout = await BackupLayout.ReadAsync(self, metadata, Options.Selection).ConfigureAwait(false);
        RequireSkipped([.. layout.Unknown.Select(keyspace => keyspace.Why)]);
        return layout;
    }

    /// <summary>Finds the leaders and opens the sessions, so that the holds are short.</summary>
    /// <returns>The old groups are below <see cref="GroupLevel.Increments"/>.</returns>
    private async Task<(List<GroupId> Down, List<GroupId> Unused, List<GroupId> Old)> WakeAsync(BackupLayout layout, CancellationToken stop)
    {
        var answers = await Task.WhenAll(layout.Sets.SelectMany(set => set.Owners).Select(AskAsync)).ConfigureAwait(false);
        var down = answers.Where(answer => answer.Why is not null).ToList();
        var unused = new List<GroupId>();
        var removed = RetiredGroup.In(metadata.Local.Copy);
        foreach (var (group, _, _) in Options.Selection.Scope is BackupScope.All ? down : [])
        {
            if (unused.Contains(group))
                continue;
            if (removed.Find(each => each.Has(group)) is { } set)
                unused.AddRange(set.Records.Select(shard => shard.Group).Union([group]));
            else if (layout.Root.Group(group) is { Placing: not Placing.Shard } record && await IsUnusedAsync(record).ConfigureAwait(false))
                unused.Add(group);
        }

        down.RemoveAll(answer => unused.Contains(answer.Group));
        RequireSkipped(down.ConvertAll(answer => answer.Why!));
        return (down.ConvertAll(answer => answer.Group), unused, [.. answers.Where(answer => answer.IsOld).Select(answer => answer.Group)]);

        async Task<(GroupId Group, string? Why, bool IsOld)> AskAsync(GroupId group)
        {
            try
            {
                var facts = await clients.Of(group).Operations.DescribeAsync(looksForKeys: false, stop).ConfigureAwait(false);
                var why = facts.Restoring is null ? null : $"group '{group.Name}' holds only a part of a backup";
                return (group, why, facts.Level < GroupLevel.Increments);
            }
            catch (OperationFailedException e)
            {
                return (group, e.Message, false);
            }
        }
    }

    // All its nodes answer, but none of them for this group.
    private async Task<bool> IsUnusedAsync(PlaceRecord record)
    {
        if (self.SettingsOf(record.Group) is not null || metadata.Local.Copy.Created.Values.Any(created => created.Has(record.Group)))
            return false;
        var replicas = self.ClientOf(record.Group).StatusAsync(ILocalGroups.StatusTimeout, asksAll: true);
        var up = await metadata.UpAsync().ConfigureAwait(false);
        return record.Nodes.Except(up).All(metadata.Local.Copy.IsGone) && await replicas.ConfigureAwait(false) is [];
    }

    private void RequireSkipped(List<string> troubles)
    {
        if (troubles.Count == 0 || Options.SkipUnavailable)
            return;
        var others = troubles.Count > 1 ? $", and {troubles.Count - 1} more cannot be saved" : "";
        throw new OperationFailedException(Outcome.Unavailable, $"{troubles[0]}{others}: see 'actors status', or add --skip-unavailable");
    }

    private Task<Step> ReleaseAsync(Step hold, UInt128 id, NoteOrder? notes)
    {
        var facts = hold.Reply.Outcome is Outcome.Ok ? StateFacts.Of(hold.Reply) : null;
        var takesNotes = facts is { SavesKeys: true, Level: >= GroupLevel.Increments };
        return SubmitAsync(hold.Group, Operation.Release(id, hold.Reply.Index, takesNotes ? notes : null));
    }

    private async Task<Step> SubmitAsync(GroupId group, Operation operation)
    {
        var start = self.Time.GetTimestamp();
        var reply = await clients.Of(group).Operations.SubmitAsync(operation, Patience).ConfigureAwait(false);
        return new Step(group, reply, self.Time.GetElapsedTime(start));
    }

    private sealed record Step(GroupId Group, GroupReply Reply, TimeSpan Took);
}
