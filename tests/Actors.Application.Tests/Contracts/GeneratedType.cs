using System.Collections.Immutable;

namespace Actors.Application.Tests.Contracts;

internal enum MemberOption { None, Required, LeftOutIfNull, LeftOutIfDefault, Ignored, AsText, WithNaN, Populated }

internal enum ClassStyle { Class, Record, RecordStruct }

/// <summary>A member of a generated class. Its id is its meaning, which the oracle follows through each rename and move.</summary>
/// <param name="Kind">A keyword of C#, a tuple, or the name of a generated type.</param>
/// <param name="Wrapper">A format for the kind, such as a list.</param>
internal sealed record GeneratedMember(string Id, string Code, string JsonName, string Kind, string Wrapper)
{
    public MemberOption Option { get; init; }

    /// <summary>0 for no default. Each further number is another one.</summary>
    public int Default { get; init; }

    public string Type => Wrapper.Replace("{0}", Kind);

    /// <summary>The default in C#, and as the oracle shows it.</summary>
    public (string Source, string Text)? DeclaredIn(ClassStyle style) => (Default, Type) switch
    {
        (0, _) => null,
        (_, "byte" or "short" or "int" or "uint" or "long" or "float" or "double" or "decimal" or "int?") => ($"{Default}", $"{Default}"),
        (_, "string" or "string?") => ($"\"d{Default}\"", $"d{Default}"),
        (_, "bool") => ("true", "True"),
        (_, "List<int>") when style is ClassStyle.Class => ($"[{Default}]", $"{Default}"),
        _ => null,
    };

    public string SourceIn(ClassStyle style)
    {
        var declared = DeclaredIn(style);
        var option = Option switch
        {
            MemberOption.Required => ", JsonRequired",
            MemberOption.LeftOutIfNull when Type is "string" or [.., '?' or '>' or ']'] =>
                ", JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)",
            MemberOption.LeftOutIfDefault => ", JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)",
            MemberOption.Ignored => ", JsonIgnore",
            MemberOption.AsText when Kind is "int" or "long" or "double" => ", JsonNumberHandling((JsonNumberHandling)3)",
            MemberOption.WithNaN when Kind is "double" => ", JsonNumberHandling(JsonNumberHandling.AllowNamedFloatingPointLiterals)",
            MemberOption.Populated when style is ClassStyle.Class && Wrapper is "List<{0}>" =>
                ", JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)",
            _ => "",
        };
        var attributes = $"Meaning(\"{Id}\", \"{declared?.Text}\"), JsonPropertyName(\"{JsonName}\"){option}";
        var value = declared is null ? "" : $" = {declared.Value.Source}";
        return style is ClassStyle.Class
            ? $"[{attributes}] public {Type} {Code} {{ get; set; }}{value}{(declared is null ? "" : ";")}\n"
            : $"[property: {attributes}] {Type} {Code}{value}\n";
    }
}

/// <param name="Discriminator">As in C#. Null for a class that is no subtype.</param>
internal sealed record GeneratedClass(ClassStyle Style, ImmutableList<GeneratedMember> Members, string? Discriminator = null)
{
    public bool RefusesUnknown { get; init; }

    public bool HasComputed { get; init; }

    public string SourceOf(string name)
    {
        var members = Members.OrderBy(member => member.DeclaredIn(Style) is not null).Select(member => member.SourceIn(Style));
        var head = (RefusesUnknown ? "[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)] " : "") + "public record ";
        var parent = Discriminator is null ? "" : " : B";
        var computed = HasComputed ? "public int Computed => 1;" : "";
        return Style is ClassStyle.Class
            ? $"{head}{name}{parent} {{ {string.Concat(members)}{computed} }}\n"
            : $"{head}{(Style is ClassStyle.RecordStruct ? "struct " : "")}{name}({string.Join(',', members)}){parent} {{ {computed} }}\n";
    }
}

/// <summary>The types of one release: <c>T</c>, an inner class <c>I</c>, an enum <c>K</c>, and a base <c>B</c> with subtypes.</summary>
/// <param name="Values">The meanings and the names of the enum's values.</param>
internal sealed record GeneratedType(
    ImmutableSortedDictionary<string, GeneratedClass> Classes, ImmutableList<(string Id, string Code)> Values, bool IsEnumText)
{
    private const string Plain = "{0}";
    private const string Pair = "(int Count, int Cents)";

    private static readonly string[] Scalars =
    [
        "byte", "short", "int", "int", "int", "uint", "long", "float", "double", "double", "decimal", "bool", "string", "string", "string?",
        "int?", "Guid", Pair, "K",
    ];

    private static readonly string[] Tuples = [Pair, "(int Cents, int Count)", "(int Count, int? Tip, int Cents)", "(int Tip, int Count)"];

    private static readonly string[] Wrappers =
        [Plain, Plain, Plain, Plain, Plain, "List<{0}>", "List<{0}>", "{0}[]", "Dictionary<string, {0}>", "Dictionary<K, {0}>"];

    /// <summary>The values of the enum, and the subtypes.</summary>
    public IEnumerable<string> Meanings =>
        Values.Select(value => value.Id).Concat(Classes.Keys.Where(name => Classes[name].Discriminator is not null));

    public string Source
    {
        get
        {
            var subtypes = Classes.Where(each => each.Value.Discriminator is not null)
                .Select(each => $"[JsonDerivedType(typeof({each.Key}), {each.Value.Discriminator})]");
            var values = Values.Select(value => $"[Meaning(\"{value.Id}\", \"\")] {value.Code}");
            var converter = IsEnumText ? "[JsonConverter(typeof(JsonStringEnumConverter))]" : "";
            return $"{converter} public enum K {{ {string.Join(", ", values)} }} {string.Concat(subtypes)} public abstract record B;\n"
                + "public union U(I, string);\n" + string.Concat(Classes.Select(each => each.Value.SourceOf(each.Key)));
        }
    }

    public static GeneratedType Draw(Random random)
    {
        var classes = new Dictionary<string, GeneratedClass>
        {
            ["T"] = NewClass(random, discriminator: null, Pick(random, ["I", "I", "I", "U"]), "B"),
            ["I"] = NewClass(random, discriminator: null),
            ["S1"] = NewClass(random, Pick(random, ["\"one\"", "1"])),
        };
        classes["S2"] = random.Next(2) == 0 ? NewClass(random, "\"two\"") : classes["S1"] with { Discriminator = "\"two\"" };
        return new GeneratedType(classes.ToImmutableSortedDictionary(), [("In", "In"), ("Out", "Out")], IsEnumText: random.Next(3) == 0);
    }

    /// <summary>A change from the first row of the manual's table.</summary>
    public GeneratedType WithSafeChange(Random random)
    {
        var (owner, member) = PickMember(random);
        var skipsUnknown = !Classes[owner].RefusesUnknown;
        var added = NewMember(random, Pick(random, ["int", "string", "bool", "string?", "int?", "decimal"]));
        var hasEnumKeys = Classes.Values.Any(each => each.Members.Exists(other => other.Wrapper.Contains("<K")));
        return random.Next(7) switch
        {
            0 when skipsUnknown => With(owner, members => members.Add(added with { Wrapper = Plain, Default = 1, Option = default })),
            1 when skipsUnknown && member.Option is not MemberOption.Required => With(owner, members => members.Remove(member)),
            2 => this with { Values = Values.Add((added.Id, added.Id)) },
            3 => this with { Classes = Classes.SetItem("S3", NewClass(random, "\"three\"")) },
            4 when !IsEnumText && !hasEnumKeys => this with { Values = Values.SetItem(0, (Values[0].Id, added.Id)) },
            5 => Replace(owner, member, member with { Code = added.Code }),
            _ => With(owner, members => members.Reverse()),
        };
    }

    /// <summary>A change that may or may not misread values.</summary>
    public GeneratedType WithRiskyChange(Random random)
    {
        var (owner, member) = PickMember(random);
        var other = Pick(random, [.. Classes[owner].Members]);
        var target = Pick(random, ["T", "I", "S1"]);
        var renamed = member with { Code = $"{member.Code}x", JsonName = $"{member.JsonName}x" };
        var changed = Classes[owner];
        var isScalar = member.Kind is not ("I" or "B" or "U");
        return random.Next(24) switch
        {
            _ when member.Kind is Pair && random.Next(2) == 0 => Replace(owner, member, member with { Kind = Pick(random, Tuples) }),
            0 or 1 => Replace(owner, member, member with { Kind = Pick(random, Scalars) }),
            2 => Replace(owner, member, member with { Wrapper = Pick(random, Wrappers) }),
            3 => this with { Values = Values.Insert(random.Next(Values.Count), (member.Id, $"V{random.Next()}")) },
            4 => this with { Values = Values.Reverse() },
            5 => this with { IsEnumText = !IsEnumText },
            6 => WithDiscriminator("S1", Pick(random, ["\"uno\"", "\"1\"", "1", "\"one\""])),
            7 => WithDiscriminator("S1", "\"two\"").WithDiscriminator("S2", Classes["S1"].Discriminator),
            8 => WithDiscriminator("S1", discriminator: null),
            9 when isScalar && !Classes[target].Members.Exists(each => each.Id == member.Id) =>
                With(owner, members => members.Remove(member)).With(target, members => members.Add(Pick(random, [member, renamed]))),
            10 when other != member => Replace(owner, member, member with { JsonName = other.JsonName })
                .Replace(owner, other, other with { JsonName = member.JsonName }),
            11 or 12 or 13 or 14 => Replace(owner, member, member with { Option = Pick(random, Enum.GetValues<MemberOption>()) }),
            15 or 16 => Replace(owner, member, member with { Default = random.Next(3) }),
            17 or 18 => With(owner, members => members.Add(NewMember(random, Pick(random, Scalars)))),
            19 => With(owner, changed with { Style = StyleOf(random, changed.Discriminator) }),
            20 => With(owner, changed with { RefusesUnknown = !changed.RefusesUnknown }),
            21 => With(owner, members => members.Remove(member)),
            22 => With(owner, changed with { HasComputed = !changed.HasComputed }),
            _ => Replace(owner, member, renamed),
        };
    }

    private static T Pick<T>(Random random, T[] items) => items[random.Next(items.Length)];

    private static ClassStyle StyleOf(Random random, string? discriminator) => (ClassStyle)random.Next(discriminator is null ? 3 : 2);

    private static GeneratedClass NewClass(Random random, string? discriminator, params string[] inner)
    {
        var kinds = Enumerable.Range(0, random.Next(2, 4)).Select(_ => Pick(random, Scalars)).Concat(inner);
        return new GeneratedClass(StyleOf(random, discriminator), [.. kinds.Select(kind => NewMember(random, kind))], discriminator)
        {
            RefusesUnknown = random.Next(8) == 0,
            HasComputed = random.Next(4) == 0,
        };
    }

    // Some names have the signs of the contracts' own format.
    private static GeneratedMember NewMember(Random random, string kind)
    {
        var id = $"M{random.Next()}";
        var option = random.Next(3) == 0 ? Pick(random, [.. Enum.GetValues<MemberOption>().Except([MemberOption.Ignored])]) : default;
        return new GeneratedMember(id, id, Pick(random, [id, id, $"# {id}: 100%/ü = 1"]), kind, Pick(random, Wrappers))
        {
            Option = option,
            Default = option is not MemberOption.Populated && random.Next(3) == 0 ? 1 : 0,      // both together could store no list
        };
    }

    private (string Owner, GeneratedMember Member) PickMember(Random random) =>
        Pick(random, [.. Classes.SelectMany(each => each.Value.Members.Select(member => (each.Key, member)))]);

    private GeneratedType With(string name, GeneratedClass changed) => this with { Classes = Classes.SetItem(name, changed) };

    private GeneratedType With(string owner, Func<ImmutableList<GeneratedMember>, ImmutableList<GeneratedMember>> change) =>
        With(owner, Classes[owner] with { Members = change(Classes[owner].Members) });

    private GeneratedType WithDiscriminator(string name, string? discriminator) =>
        With(name, Classes[name] with { Discriminator = discriminator });

    private GeneratedType Replace(string owner, GeneratedMember old, GeneratedMember changed) =>
        With(owner, members => members.Replace(old, changed));
}
