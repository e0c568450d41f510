using System.Collections.Immutable;

namespace Actors.Application.Tests.Contracts;

/// <summary>A member of a generated class. Its name in C# never changes, so the oracle can follow it through a rename in JSON.</summary>
/// <param name="Kind">A keyword of C#, or the name of a generated type.</param>
/// <param name="Wrapper">A format for the kind, such as a list.</param>
internal sealed record GeneratedMember(string Id, string JsonName, string Kind, string Wrapper);

/// <summary>The types of one release: <c>T</c>, an inner class <c>I</c>, an enum <c>K</c>, and a base <c>B</c> with subtypes.</summary>
internal sealed record GeneratedType(
    ImmutableSortedDictionary<string, ImmutableList<GeneratedMember>> Classes,
    ImmutableSortedDictionary<string, string> Subtypes,
    ImmutableList<string> Values,
    bool IsEnumText)
{
    private static readonly string[] Scalars =
        ["byte", "short", "int", "uint", "long", "float", "double", "decimal", "bool", "string", "Guid"];

    private static readonly string[] Wrappers =
        ["{0}", "{0}", "{0}", "List<{0}>", "{0}[]", "Dictionary<string, {0}>", "Dictionary<K, {0}>"];

    private static readonly Dictionary<string, string[]> Wider = new()
    {
        ["byte"] = ["short", "int", "uint", "long", "float", "double", "decimal"],
        ["short"] = ["int", "long", "float", "double", "decimal"],
        ["int"] = ["long", "double", "decimal", "int?"],
        ["uint"] = ["long", "double", "decimal"],
        ["long"] = ["decimal", "long?"],
        ["float"] = ["double"],
    };

    public string Source
    {
        get
        {
            var list = string.Concat(Subtypes.Select(subtype => $"[JsonDerivedType(typeof({subtype.Key}), \"{subtype.Value}\")]"));
            var classes = Classes.Select(each => $"public class {each.Key}{(Subtypes.ContainsKey(each.Key) ? " : B" : "")} {{ "
                + string.Concat(each.Value.Select(member =>
                    $"[JsonPropertyName(\"{member.JsonName}\")] "
                    + $"public {member.Wrapper.Replace("{0}", member.Kind)} {member.Id} {{ get; set; }}\n"))
                + "}\n");
            var converter = IsEnumText ? "[JsonConverter(typeof(JsonStringEnumConverter))]" : "";
            return $"{converter} public enum K {{ {string.Join(", ", Values)} }} {list} public abstract class B;\n{string.Concat(classes)}";
        }
    }

    public static GeneratedType Draw(Random random)
    {
        var classes = new Dictionary<string, string[]> { ["T"] = ["I", "B", "K"], ["I"] = [], ["S1"] = [], ["S2"] = ["I"] }
            .ToImmutableSortedDictionary(each => each.Key, each => Enumerable.Range(0, random.Next(1, 4))
                .Select(_ => Pick(random, [.. Scalars, "K"])).Concat(each.Value).Select(kind => NewMember(random, kind)).ToImmutableList());
        var subtypes = new Dictionary<string, string> { ["S1"] = "one", ["S2"] = "two" }.ToImmutableSortedDictionary();
        return new GeneratedType(classes, subtypes, ["In", "Out", "Fee"], IsEnumText: random.Next(3) == 0);
    }

    /// <summary>A change from the first row of the manual's table.</summary>
    public GeneratedType WithSafeChange(Random random)
    {
        var (owner, member) = PickMember(random);
        return random.Next(6) switch
        {
            0 => With(owner, members => members.Insert(0, NewMember(random, Pick(random, Scalars)))),
            1 => With(owner, members => members.Remove(member)),
            2 => this with { Values = Values.Add($"V{random.Next()}") },
            3 => this with { Classes = Classes.SetItem("S3", [NewMember(random, "int")]), Subtypes = Subtypes.SetItem("S3", "three") },
            4 when Wider.TryGetValue(member.Kind, out var wider) => Replace(owner, member, member with { Kind = Pick(random, wider) }),
            _ => With(owner, members => members.Reverse()),
        };
    }

    /// <summary>A change that may or may not misread values.</summary>
    public GeneratedType WithRiskyChange(Random random)
    {
        var (owner, member) = PickMember(random);
        var canMove = owner is "I" && Classes["I"].Count > 1;
        return random.Next(10) switch
        {
            0 => Replace(owner, member, member with { Kind = Pick(random, [.. Scalars, "K"]) }),
            1 => Replace(owner, member, member with { Wrapper = Pick(random, Wrappers) }),
            2 => this with { Values = Values.Insert(random.Next(Values.Count), $"V{random.Next()}") },
            3 => this with { Values = Values.Reverse() },
            4 => this with { IsEnumText = !IsEnumText },
            5 => this with { Subtypes = Subtypes.SetItem("S1", "uno") },
            6 => this with { Subtypes = Subtypes.Remove("S1") },
            7 when canMove => With("I", members => members.Remove(member)).With("T", members => members.Add(member)),
            _ => Replace(owner, member, member with { JsonName = $"{member.JsonName}x" }),
        };
    }

    private static T Pick<T>(Random random, T[] items) => items[random.Next(items.Length)];

    // Some names have the signs of the contracts' own format.
    private static GeneratedMember NewMember(Random random, string kind)
    {
        var id = $"M{random.Next()}";
        return new GeneratedMember(id, Pick(random, [id, id, $"# {id}: 100%/ü"]), kind, Pick(random, Wrappers));
    }

    private (string Owner, GeneratedMember Member) PickMember(Random random) =>
        Pick(random, [.. Classes.SelectMany(each => each.Value.Select(member => (each.Key, member)))]);

    private GeneratedType With(string owner, Func<ImmutableList<GeneratedMember>, ImmutableList<GeneratedMember>> change) =>
        this with { Classes = Classes.SetItem(owner, change(Classes[owner])) };

    private GeneratedType Replace(string owner, GeneratedMember old, GeneratedMember changed) =>
        With(owner, members => members.Replace(old, changed));
}
