using System.Text;
using System.Text.Json;

namespace Actors.Contracts;

/// <summary>The text of a schema, for the cluster and for a file of contracts. The README of this folder has the format.</summary>
internal static class SchemaText
{
    private const string Required = "required ";
    private const string Nullable = "nullable ";
    private const string SameAs = "same as ";
    private const string BeforeExample = " = ";
    private const int Indent = 2;

    /// <summary>The name of the root is escaped already.</summary>
    public static string Write(SchemaPart root, bool withExamples = false)
    {
        var text = new StringBuilder();
        Dictionary<Schema, string> paths = [];
        Write(root, root.Name, path: root.Name, depth: 0);
        return text.ToString();

        void Write(SchemaPart part, string name, string path, int depth)
        {
            text.Append(' ', Indent * depth).Append(name).Append(": ");
            text.Append(part.IsRequired ? Required : "").Append(part.IsNullable ? Nullable : "");
            var json = withExamples ? part.Example?.ToJson() : null;
            var end = json is null || (json is "{}" && depth > 0) ? "\n" : $"{BeforeExample}{json}\n";
            var mayBeShared = part.Schema.Parts.Count > 0 && !IsPlainCollection(part.Schema);
            if (mayBeShared && !paths.TryAdd(part.Schema, path))
            {
                text.Append(SameAs).Append(paths[part.Schema]).Append(end);
                return;
            }

            text.Append(Escape(part.Schema.Kind)).Append(end);
            foreach (var inner in part.Schema.Parts.Concat(part.Schema.Meant.Select(MeantChangeOf)))
                Write(inner, Escape(inner.Name), $"{path}/{Escape(inner.Name)}", depth + 1);
        }
    }

    /// <summary>The roots of a text with any number of schemas. Empty lines and those that begin with <c>#</c> are skipped.</summary>
    /// <exception cref="FormatException">A line is not valid.</exception>
    public static List<SchemaPart> Read(string text)
    {
        List<SchemaPart> roots = [];
        List<(string Path, Schema Schema)> open = [];
        Dictionary<string, Schema> schemas = [];
        foreach (var (index, line) in text.ReplaceLineEndings("\n").Split('\n').Index())
        {
            var halves = line.Trim().Split(BeforeExample, 2);
            var content = halves[0];
            if (content is "" or ['#', ..])
                continue;
            var depth = Math.DivRem(line.TakeWhile(char.IsWhiteSpace).Sum(space => space is '\t' ? Indent : 1), Indent, out var rest);
            if (rest > 0 || depth > open.Count || content.Split(": ") is not [var name, var kind] || PartOf(kind, schemas) is not { } part)
                throw new FormatException($"line {index + 1} is no part of a contract, such as 'Cents: Int32' below its type");
            part.Example = halves is [_, var json] ? ExampleOf(json, index) : null;
            if (depth > 0 && roots[^1].Example is not null)
                part.Example ??= new Example();
            open.RemoveRange(depth, open.Count - depth);
            if (depth == 0)
                roots.Add(part with { Name = name });
            else if (part.Schema.Kind is Schema.MeantChange)
                open[^1].Schema.Meant.Add(Uri.UnescapeDataString(name));
            else
                open[^1].Schema.Parts.Add(part with { Name = Uri.UnescapeDataString(name) });
            if (part.Schema.Kind is Schema.MeantChange)
                continue;
            var path = depth == 0 ? name : $"{open[^1].Path}/{name}";
            schemas[path] = part.Schema;
            open.Add((path, part.Schema));
        }

        return roots;
    }

    /// <summary>Writes the signs of the format, and spaces, as in a URL.</summary>
    public static string Escape(string name) =>
        string.Concat(name.Select(sign => IsPlain(sign) ? $"{sign}" : Uri.EscapeDataString($"{sign}")));

    private static Example ExampleOf(string json, int index)
    {
        try
        {
            return Example.Parse(json);
        }
        catch (JsonException e)
        {
            throw new FormatException($"line {index + 1} has no valid JSON after its '='", e);
        }
    }

    private static SchemaPart MeantChangeOf(string name) => new(name, new Schema(Schema.MeantChange));

    private static bool IsPlain(char sign) => sign is not ('%' or '/' or ':' or '#') && !char.IsWhiteSpace(sign) && !char.IsControl(sign);

    private static bool IsPlainCollection(Schema schema) =>
        schema.Kind is Schema.List or Schema.Set or Schema.Map && schema.Parts.TrueForAll(part => part.Schema.Parts.Count == 0);

    private static SchemaPart? PartOf(string kind, Dictionary<string, Schema> schemas)
    {
        var isRequired = TryCut(ref kind, Required);
        var isNullable = TryCut(ref kind, Nullable);
        var schema = TryCut(ref kind, SameAs) ? schemas.GetValueOrDefault(kind) : new Schema(Uri.UnescapeDataString(kind));
        return schema is null ? null : new SchemaPart(Name: "", schema) { IsRequired = isRequired, IsNullable = isNullable };
    }

    private static bool TryCut(ref string text, string prefix)
    {
        if (!text.StartsWith(prefix, StringComparison.Ordinal))
            return false;
        text = text[prefix.Length..];
        return true;
    }
}
