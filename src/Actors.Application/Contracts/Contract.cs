using System.Text;
using Actors.Backups;
using Actors.Typed.RoundTrips;

namespace Actors.Contracts;

/// <summary>The JSON shape of a name in this program.</summary>
internal sealed class Contract
{
    /// <summary>A row of the metadata group must fit one command, with its names.</summary>
    private const int MaxBytes = 64 << 10;

    /// <param name="name">Its parts are escaped already.</param>
    /// <param name="shapes">Null for a codec that is not JSON.</param>
    /// <param name="site">See <see cref="Site"/>.</param>
    public Contract(string name, Type type, ValueShapes? shapes, ChangeSite site, bool isKey = false)
    {
        Type = type;
        Shapes = shapes;
        Site = site;
        IsKey = isKey;
        Root = shapes is null ? new SchemaPart(name, new Schema(Schema.Converter)) : new SchemaBuilder(shapes, isKey).PartOf(name, type);
        if (Root.Schema.Type != site.Owner)
            Root.Schema.Meant.AddRange(site.Marks);
        if (Encoding.UTF8.GetByteCount(SchemaText.Write(Root)) > MaxBytes)
            Root = Root with { Schema = new Schema(Schema.TooLarge) };
        Text = SchemaText.Write(Root);
    }

    public string Name => Root.Name;

    public Type Type { get; }

    /// <summary>Null for a codec that is not JSON.</summary>
    public ValueShapes? Shapes { get; }

    public SchemaPart Root { get; }

    public string Text { get; }

    /// <summary>Where a change of the whole value is marked as meant.</summary>
    public ChangeSite Site { get; }

    public bool IsKey { get; }

    /// <summary>True for the state of an entity. It is compared only when some stored value of it cannot be replayed.</summary>
    public bool IsReplayed { get; init; }

    /// <summary>One line with all changes that would misread data of the kept contracts; null without any.</summary>
    /// <remarks>A contract that is kept itself has served, so it is not compared. That allows each rollback.</remarks>
    /// <param name="isReader">True for a thin client, whose release may be older than all kept ones.</param>
    public static string? WhyMisread(IReadOnlyList<Contract> own, IEnumerable<KeptContract> kept, bool isReader = false)
    {
        const int shown = 20;
        var byName = kept.ToLookup(each => each.Name);
        var dropped = byName.Select(same => same.Key).Except(own.Select(contract => contract.Name)).ToList();
        var changes =
            from contract in own
            let versions = byName[contract.Name]
            from change in versions.Any() ? contract.ConflictsWith(versions, isReader) : contract.Hides(dropped)
            select $"the contract '{contract.Name}' has changed: {change}";
        var lines = changes.Distinct().ToList();
        var rest = lines.Count > shown ? $"; and {lines.Count - shown} more" : "";
        return lines.Count == 0 ? null : string.Join("; ", lines.Take(shown)) + rest;
    }

    public KeptContract KeptFor(string application)
    {
        List<string> notCompared = [];
        HashSet<Schema> seen = [];
        if (IsReplayed)
            notCompared.Add("a state, unless it is stored for good");
        Visit(Root, "the whole value");
        return new KeptContract(application, Name, Text) { NotCompared = string.Join(", ", notCompared.Distinct().Take(10)) };

        void Visit(SchemaPart part, string member)
        {
            if (!part.Schema.IsCompared)
                notCompared.Add($"{member} ({part.Schema.Kind})");
            foreach (var inner in seen.Add(part.Schema) ? part.Schema.Parts : [])
                Visit(inner, part.Schema.Kind is Schema.Object or Schema.Subtypes ? inner.Name : member);
        }
    }

    private IEnumerable<string> ConflictsWith(IEnumerable<KeptContract> versions, bool isReader)
    {
        var shapes = versions.Where(each => each.StoredIn is StoredIn.None).Select(each => each.Shape).ToList();
        var isOnlyReplayed = IsReplayed && versions.All(each => each.StoredIn is StoredIn.None);
        return isOnlyReplayed || shapes.Contains(Text)
            ? []
            : shapes.SelectMany(shape => ContractComparison.Conflicts(this, SchemaText.Read(shape)[0], isReader));
    }

    // A list and a set with one name are two collections, so a collection of another kind begins empty.
    private IEnumerable<string> Hides(IEnumerable<string> dropped) =>
        from name in Name.Split('/') is [_, _, _, _] && !Site.IsMeant ? dropped : []
        let own = Name.Split('/')
        let old = name.Split('/')
        where old.Length == own.Length && old[0] == own[0] && old[1] != own[1] && old[2] == own[2]
        select $"'{Site.Name}' was a {old[1]}, and a {own[1]} does not have its items: keep the {old[1]}, or {Site.Advice}";
}
