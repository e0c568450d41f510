using System.Globalization;
using Actors.Backups;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Sharding;

namespace Actors.Clustering;

/// <summary>Writes the definitions of groups and keyspaces into a backup, and fits them to the cluster of a restore.</summary>
internal static class SavedDefinitions
{
    public static SavedPart PartOf(ILocalGroups self, Cut cut, DataSet set, BackupCipher cipher)
    {
        var marks = set.Owners.Where(cut.Marks.ContainsKey).Select(group => cut.Marks[group]).ToList();
        var created = cut.Layout.Root.DefinitionOf(set.Name, set.Map is not null);
        return new SavedPart(set.Name, marks[0].Machine.Name, marks.Max(mark => mark.MachineLevel), marks.Max(mark => mark.Revision))
        {
            Order = set.Map?.Order,
            Homes = [.. set.Map?.Shards.Select(shard => shard.Home).Where(home => home.Length > 0).Distinct() ?? []],
            Boundaries = set.Map is { Order.IsSorted: true } map ? SavedBoundaries.Seal(map.Shards.Select(s => s.From), cipher) : null,
            Revisions = new SavedRevisions(
                set.HistoryIn(cut.Layout.Root),
                SavedBoundaries.Seal(set.Ranges.Select(range => range.From), cipher),
                [.. set.Owners.Select(group => cut.Marks.GetValueOrDefault(group)?.Revision ?? 0)]),
            Owners = cut.IsNoted ? [.. set.Owners.Select(group => group.Value)] : null,
            Settings = created?.Settings ?? MainSettingsOf(set.Map is null ? self.SettingsOf(set.Id) : null),
            IsCreated = created is not null,
        };
    }

    /// <summary>A checked definition for a part that the cluster lacks.</summary>
    /// <param name="advice">The end of a refusal.</param>
    public static Definition For(ILocalGroups self, Catalog? catalog, RestoreTarget target, string advice)
    {
        var (part, name) = (target.Part, target.Name);
        var settings = part.Settings.ToDictionary();
        var definition = new Definition(name, part.IsKeyspace, settings);
        try
        {
            // A part that the program has renamed must not come back under its old name, where no code would read it.
            var (reader, isBeside) = (catalog?.Reader, target.IsCopy || part.IsCreated);
            settings["state-machine"] = reader?.NameOf(part.StateMachine) ?? (isBeside ? reader?.NameForCopyOf(part.StateMachine) : null)
                ?? throw new ArgumentException($"{self.Id} has no name for the state machine {part.StateMachine}");
            foreach (var (key, value) in part.Order is { } order ? SettingsOf(order) : [])
                settings[key] = value;
            var members = settings.GetValueOrDefault("members")?.Split(',', StringSplitOptions.TrimEntries) ?? [];
            if (members.Except(self.Nodes.Select(node => node.Value)).Any() && settings.Remove("members"))
                settings.Remove("min-in-view");
            catalog!.Creations.Check(definition);
            return definition;
        }
        catch (ArgumentException e)
        {
            throw GroupOperator.Refused($"the cluster lacks {definition}, and cannot create it ({e.Message}): add it first{advice}");
        }
    }

    public static IEnumerable<(string Key, string Value)> SettingsOf(PlaceOrder order)
    {
        yield return ("shard-key", order.Parts.ToString(CultureInfo.InvariantCulture));
        yield return ("by", order.IsSorted ? "range" : "hash");
        if (order.HasHomes)
            yield return ("home", "key");
    }

    private static Dictionary<string, string> MainSettingsOf(GroupSettings? group) => group switch
    {
        { Protocol: Protocol.Chain } => new() { ["protocol"] = "chain" },
        { Authority: ViewAuthority.Directory } => new() { ["authority"] = "directory" },
        { Commit: CommitRule.Majority } => new() { ["commit"] = "majority" },
        _ => [],
    };
}
