using Actors.Contracts;
using Actors.Hosting;
using Actors.Typed;
using Akka.Configuration;
using Akka.Persistence;

namespace Actors;

/// <summary>Collects the <see cref="NameSet"/> of this program.</summary>
internal static class DeclaredNames
{
    /// <summary>One executable may run as several programs, which differ in their roles or in having a disk.</summary>
    public static string ProgramOf(string? application, NodeKind? kind, Config config)
    {
        var roles = config.GetStringList("akka.cluster.roles", [])
            .Where(role => !role.StartsWith("actors-", StringComparison.Ordinal)).Distinct().Order(StringComparer.Ordinal);
        return string.Join('+', [application, kind is NodeKind.Client ? "client" : "node", .. roles]);
    }

    public static NameSet Of(ActorsBuilder declared, List<(string Name, IEmitsEffects Machine)> machines, string program)
    {
        var byConstancy = declared.DataNames.Stored.Distinct().ToLookup(each => IsConstant(each.Name));
        var names = byConstancy[true]
            .Select(each => NameSet.PartOf(each.Name, each.Kind, each.Kind is NameSet.Entity ? IdsOf(each.Name) : []));
        var collections = machines.DistinctBy(each => each.Name).Select(each => CollectionsOf(each.Name, each.Machine.GetType()));
        var indexes = declared.Durable.Values.SelectMany(entity => entity.Class.Indexes).DistinctBy(index => index.Layout.Name)
            .Select(index => NameSet.PartOf(index.Layout.Name, NameSet.Index, [NameSet.PartOf(index.Layout.Text, NameSet.Layout, [])]));
        var root = NameSet.PartOf(program, NameSet.Names, [.. names, .. collections, .. indexes]).Schema;
        root.Meant.AddRange(declared.DataNames.Removed);
        return new NameSet(program, root, byConstancy[false].Select(each => each.Name).ToHashSet())
        {
            WithDeclaredIds = [.. declared.Durable.Keys.Where(name => declared.Durable[name].Class.PersistenceIdFormat is not null)],
        };

        IEnumerable<SchemaPart> IdsOf(string name)
        {
            if (declared.Durable.TryGetValue(name, out var entity))
                return [NameSet.PartOf(entity.Format, NameSet.Ids, [])];
            var isPersistent = declared.Entities.Any(each => each.Value == name && each.Key.IsAssignableTo(typeof(Eventsourced)));
            return isPersistent ? [NameSet.PartOf(NameSet.IdsOfAnActor, NameSet.Ids, [])] : [];
        }
    }

    // The runtime interns each literal. A name from the settings is another object, and may differ between nodes.
    private static bool IsConstant(string name) => ReferenceEquals(string.IsInterned(name), name);

    private static SchemaPart CollectionsOf(string group, Type machine)
    {
        var names = MachineContracts.NamesOf(machine).Select(each => (each.Name, Kind: each.Method.Name.ToLowerInvariant())).Distinct();
        return NameSet.PartOf(group, NameSet.Collections, names.Select(each => NameSet.PartOf(each.Name, each.Kind, [])), machine);
    }
}
