using System.Text;
using Actors.Backups;
using Actors.Typed.RoundTrips;

namespace Actors.Contracts;

/// <summary>The JSON shape of a name in this program.</summary>
internal sealed class Contract
{
    /// <summary>The examples have a row with a name of their own, because a node of 0.5.0 would compare with their text.</summary>
    public const string ExamplesSuffix = "#examples";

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
        if (!Root.Schema.IsCompared)
            return;
        Reader = new ExampleReader(shapes!, type);
        new ExampleRecorder(Reader).Record(Root);
        var withExamples = SchemaText.Write(Root, withExamples: true);
        TextWithExamples = Encoding.UTF8.GetByteCount(withExamples) > MaxBytes ? null : withExamples;
    }

    public string Name => Root.Name;

    public Type Type { get; }

    /// <summary>Null for a codec that is not JSON.</summary>
    public ValueShapes? Shapes { get; }

    public SchemaPart Root { get; }

    public string Text { get; }

    /// <summary>Null when nothing is compared, or the text would be too long.</summary>
    public string? TextWithExamples { get; }

    /// <summary>Null when nothing is compared.</summary>
    public ExampleReader? Reader { get; }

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
        var changes =
            from contract in own
            from change in contract.ConflictsWith(byName[contract.Name], byName[contract.Name + ExamplesSuffix], isReader)
            select $"the contract '{contract.Name}' has changed: {change}";
        var lines = changes.Distinct().ToList();
        var rest = lines.Count > shown ? $"; and {lines.Count - shown} more" : "";
        return lines.Count == 0 ? null : string.Join("; ", lines.Take(shown)) + rest;
    }

    /// <summary>The schema, and its examples.</summary>
    public IEnumerable<KeptContract> RowsFor(string application) => TextWithExamples is null
        ? [KeptFor(application)]
        : [KeptFor(application), new KeptContract(application, Name + ExamplesSuffix, TextWithExamples)];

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

    private List<string> ConflictsWith(IEnumerable<KeptContract> versions, IEnumerable<KeptContract> examples, bool isReader)
    {
        var shapes = versions.Where(each => each.StoredIn is StoredIn.None).Select(each => each.Shape).ToList();
        var isOnlyReplayed = IsReplayed && versions.All(each => each.StoredIn is StoredIn.None);
        var hasServed = shapes.Contains(Text) && (isReader || examples.Any(each => each.Shape == TextWithExamples));
        if (isOnlyReplayed || hasServed)
            return [];
        var byShape = examples.Select(each => SchemaText.Read(each.Shape)[0]).ToLookup(root => SchemaText.Write(root));
        if (shapes.Contains(Text) && !byShape.Contains(Text))
            return [];
        List<SchemaPart> kept = [.. shapes.SelectMany(shape => byShape[shape].DefaultIfEmpty(SchemaText.Read(shape)[0]))];

        // A schema that has served fits the others. Only what its examples show may have changed.
        return ContractComparison.Run(this, kept, counted: shapes.Contains(Text) ? [.. byShape[Text]] : kept, isReader);
    }
}
