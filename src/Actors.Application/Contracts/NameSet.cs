using Actors.Backups;
using Actors.Clustering;
using Actors.Hosting;
using Actors.Membership;

namespace Actors.Contracts;

/// <summary>The names under which one release keeps its data. It finds those that a new name would leave behind.</summary>
/// <param name="program">Tells the programs of one cluster apart.</param>
/// <param name="own">Its parts are the names. An entity has its id format, an index its layout, and a machine its collections.</param>
/// <param name="computed">The further names of the release, which are no constants.</param>
internal sealed class NameSet(string program, Schema own, IReadOnlySet<string> computed)
{
    // These words are stored, so they stay.
    public const string Prefix = "names#";
    public const string Names = "names";
    public const string Entity = "entity";
    public const string Group = "group";
    public const string Keyspace = "keyspace";
    public const string Projection = "projection";
    public const string Topic = "topic";
    public const string Index = "index";
    public const string Layout = "layout";
    public const string Ids = "ids";
    public const string Collections = "collections";
    public const string IdsOfAnActor = "those-of-the-actor";

    /// <summary>The entities with a <see cref="PersistenceIdAttribute"/>.</summary>
    public HashSet<string> WithDeclaredIds { get; init; } = [];

    /// <summary>A file belongs to one program, so it does not name that.</summary>
    public NameSet InFile => new(program: "", own, computed) { WithDeclaredIds = WithDeclaredIds };

    private string RowName => Prefix + SchemaText.Escape(program);

    private bool IsInFile => program is "";

    public static SchemaPart PartOf(string name, string kind, IEnumerable<SchemaPart> parts, Type? type = null)
    {
        var part = new SchemaPart(name, new Schema(kind, type));
        part.Schema.Parts.AddRange(parts.OrderBy(each => $"{each.Schema.Kind} {each.Name}", StringComparer.Ordinal));
        return part;
    }

    /// <summary>Nothing for a program without names.</summary>
    public IEnumerable<KeptContract> KeptFor(string application) => own.Parts.Count == 0 ? [] : [RowOf(application, program, own)];

    /// <summary>Says which persistence ids an ordinary actor has been seen to have.</summary>
    public static KeptContract RowOfIds(string application, string program, string entity, string format) =>
        RowOf(application, program, PartOf(program, Names, [PartOf(entity, Entity, [PartOf(format, Ids, [])])]).Schema);

    /// <summary>One line with each name whose data this release would leave behind; usually null.</summary>
    /// <param name="cluster">Null for a file or a backup.</param>
    /// <param name="node">This node, if it has a disk.</param>
    /// <param name="found">Further names with data.</param>
    public string? WhyOrphaned(List<KeptContract> kept, RootCopy? cluster = null, NodeId node = default, List<SchemaPart>? found = null)
    {
        var recorded = kept.Where(each => each.Name == RowName).SelectMany(each => SchemaText.Read(each.Shape)[0].Schema.Parts).ToList();
        var ofLastRelease = recorded.Count > 0 ? [] : GroupsOfContracts(kept, cluster, node).Concat(WithoutContracts());
        var earlier = recorded.Concat(ofLastRelease).Concat(found ?? []).Concat(CollectionsOfContracts(kept));
        var lines = Compare([.. earlier.Where(part => !IsDeleted(part))], new SchemaPart(RowName, own)).Distinct().ToList();
        return lines.Count == 0 ? null : string.Join("; ", lines);

        bool IsDeleted(SchemaPart part) => part.Schema.Kind is not (Entity or Topic or Index)
            && cluster?.DefinitionOf(part.Name, part.Schema.Kind is Keyspace) is { State: not DefinitionState.Live };
    }

    private static (string Name, string Kind) KeyOf(SchemaPart part) => (part.Name, part.Schema.Kind);

    private static string FamilyOf(SchemaPart part) =>
        part.Schema.Kind is "dictionary" or "list" or "set" ? "collection" : part.Schema.Kind;

    // Release 0.5.0 has recorded no names, but the names of its contracts show its collections and state machines.
    private static IEnumerable<SchemaPart> CollectionsOfContracts(IEnumerable<KeptContract> kept) =>
        from steps in kept.Select(each => each.Name.Split('/'))
        where steps is [_, _, not ['*', ..], _]
        select PartOf(steps[0], Collections, [PartOf(Uri.UnescapeDataString(steps[2]), steps[1], [])]);

    private static string ChangeOf(SchemaPart owner, SchemaPart old, SchemaPart added)
    {
        var former = ChangeSite.Quoted(old.Name);
        var gone = $"the {old.Schema.Kind} '{old.Name}' is gone, and the new {added.Schema.Kind} '{added.Name}' does not have its data";
        var keep = old.Schema.Kind == added.Schema.Kind ? null : $"keep the {old.Schema.Kind}";
        var removal = $"give that data up with actors.DeclareRemoved({former})";
        return owner.Schema.Kind switch
        {
            Entity when old.Name is IdsOfAnActor => $"the entity '{owner.Name}' replaces a persistent actor, and would begin empty: "
                + "give it a [PersistenceId] with the format of the actor's ids",
            Entity => $"the entity '{owner.Name}' has stored under the persistence ids {old.Name}, and would begin empty under "
                + $"{added.Name}: give it [PersistenceId({former})], or {removal}",
            Index => $"the index '{owner.Name}' has stored rows of ({old.Name}), and would fail its queries until it has those of "
                + $"({added.Name}): give it a new [Name], and keep the old index until the new one is ready",
            Collections => $"in '{owner.Name}', {gone}: "
                + (keep ?? $"mark {KeyedGroup.TextOf(owner.Schema.Type!)} with [FormerName({ChangeSite.Quoted(added.Name)}, {former})]")
                + $", or {new ChangeSite(owner.Schema.Type!, old.Name).AdviceToGiveUp}",
            _ => $"{gone}: {keep ?? $"if it is renamed, add it with formerName: {former}"}, or {removal}",
        };
    }

    private static KeptContract RowOf(string application, string program, Schema names)
    {
        var name = Prefix + SchemaText.Escape(program);
        return new KeptContract(application, name, SchemaText.Write(new SchemaPart(name, names)));
    }

    // No contract names a counter, or a collection whose name is no literal of its call. So each of these may have served in 0.5.0.
    private IEnumerable<SchemaPart> WithoutContracts() =>
        from machine in own.Parts.Where(part => part.Schema.Kind is Collections)
        let literals = MachineContracts.CollectionsOf(machine.Schema.Type!).Where(each => each.Method.IsGenericMethod)
        select PartOf(machine.Name, Collections, machine.Schema.Parts.ExceptBy(literals.Select(each => each.Name), part => part.Name));

    // A group that this node does not hold may be that of another program. A group that is gone gets the kind of a new one.
    private IEnumerable<SchemaPart> GroupsOfContracts(IEnumerable<KeptContract> kept, RootCopy? cluster, NodeId node)
    {
        var stored = kept.Select(each => each.Group).OfType<string>().ToHashSet();
        var machines = own.Parts.Where(part => part.Schema.Kind is Collections).Select(part => part.Name).ToList();
        var added = own.Parts.Where(part => part.Schema.Kind is Group or Keyspace or Projection)
            .FirstOrDefault(part => machines.Except(stored).Contains(part.Name));
        var held = IsInFile ? stored : DeclaredSet.In(cluster ?? RootCopy.Empty)
            .Where(set => !set.IsCreated && set.Groups.Any(group => group.Nodes.Contains(node))).Select(set => set.Name);
        var gone = added is null ? [] : stored.Intersect(held).Except(machines).Select(name => PartOf(name, added.Schema.Kind, []));
        return gone.Concat(own.Parts.Where(part => stored.Contains(part.Name) && part.Schema.Kind is not (Collections or Entity or Index)));
    }

    private IEnumerable<string> Compare(List<SchemaPart> earlier, SchemaPart owner)
    {
        var parts = owner.Schema.Parts;
        var added = parts.ExceptBy(earlier.Select(KeyOf), KeyOf)
            .Where(part => part.Schema.Kind is not (Collections or Index) && part.Name is not IdsOfAnActor);
        var dropped = earlier.ExceptBy(parts.Select(KeyOf), KeyOf)
            .Where(old => old.Schema.Kind is not (Collections or Index) && !MayGo(old));
        var changes =
            from old in dropped
            let successor = added.FirstOrDefault(part => FamilyOf(part) == FamilyOf(old) || part.Name == old.Name)
            where successor is not null
            select ChangeOf(owner, old, successor);
        return changes.Concat(parts.SelectMany(part =>
            Compare([.. earlier.Where(old => KeyOf(old) == KeyOf(part)).SelectMany(old => old.Schema.Parts)], part)));

        bool MayGo(SchemaPart old) => owner.Schema.Kind switch
        {
            Collections => new ChangeSite(owner.Schema.Type!, old.Name) is var site
                && (site.GivesUp || (site.IsMeant && parts.Exists(part => part.Name == old.Name))),
            Entity when old.Name is IdsOfAnActor => WithDeclaredIds.Contains(owner.Name) || earlier.Exists(other => other.Name != old.Name),
            _ => own.Meant.Contains(old.Name) || computed.Contains(old.Name),
        };
    }
}
