using System.Reflection;
using System.Text.Json.Serialization;
using Actors.Typed.RoundTrips;
using Akka.Actor.Setup;
using Akka.Configuration;

namespace Actors.Hosting.NamedTypes;

/// <summary>A type with the name under which it is sent and stored.</summary>
internal sealed record Declaration(string Name, Type Type, NamedTypeOptions Options);

/// <summary>What the calls of <see cref="NamedTypesHosting.WithNamedTypes"/> on one builder have declared.</summary>
internal sealed class Declarations : Setup
{
    private readonly List<Declaration> _types = [];

    public IReadOnlyList<Declaration> Types => _types;

    public Dictionary<string, Type> FormerNames { get; } = [];

    public FallbackSetup Fallback => field ??= new FallbackSetup(this);

    public ValueTrial Trial { get; } = new();

    /// <summary>Akka creates its serializers several times, so they cannot remember what they have logged.</summary>
    public FindingLog Log { get; } = new();

    /// <summary>What the types show without any value.</summary>
    public List<Finding> Doubts { get; } = [];

    /// <summary>True when the replicated journal refuses an application's type that only Akka's JSON serializer could store.</summary>
    public bool RequiresNames { get; set; }

    /// <summary>Checks the list of <paramref name="baseType"/>, and returns it.</summary>
    public static List<(string Name, Type Type)> ListedBy(Type baseType)
    {
        var listed = baseType.GetCustomAttributes<JsonDerivedTypeAttribute>(inherit: false).ToList();
        if (listed.Count == 0)
            throw new ConfigurationException($"{baseType} lists no types: give it [JsonDerivedType(typeof(AType), \"a name\")] for each");
        return listed.ConvertAll(entry => (NameOf(entry, baseType), entry.DerivedType));
    }

    /// <exception cref="ConfigurationException">JSON cannot build a type, or the strict mode has a doubt.</exception>
    public void Add(IEnumerable<(string Name, Type Type)> types, NamedTypeOptions options)
    {
        var json = NamedJson.Create(options);
        List<Finding> doubts = [];
        foreach (var (name, type) in types)
        {
            if (json.WhyUnreadable(type) is { } reason)
                throw new ConfigurationException($"{type} cannot be built from JSON: {reason}");
            doubts.AddRange(json.Shapes.OpaqueWithin(type));
            foreach (var (shape, _) in json.Shapes.Within(type))
            {
                doubts.AddRange(FallbackAttributes.WithoutEffectIn(shape));
                doubts.AddRange(FallbackAttributes.DroppedFrom(shape, json.Shapes.Fields, isChangingOver: options.ReadOnly));
            }

            Add(new Declaration(name, type, options));
        }

        if (doubts.FindAll(options.Refuses) is [_, ..] refused)
            throw new ConfigurationException($"named types are strict, and {FindingLog.LineOf(refused.Distinct())}");
        Doubts.AddRange(doubts);
    }

    private static string NameOf(JsonDerivedTypeAttribute entry, Type baseType)
    {
        var type = entry.DerivedType;
        if (type.IsAbstract || type.ContainsGenericParameters)
            throw new ConfigurationException($"{baseType} lists {type}, which has no instances: list the types of the values themselves");
        if (!type.IsAssignableTo(baseType))
            throw new ConfigurationException($"{baseType} lists {type}, which does not derive from it: add {baseType.Name} to its bases");
        if (entry.TypeDiscriminator is not string name || string.IsNullOrWhiteSpace(name))
            throw new ConfigurationException($"{baseType} has no name for {type}: add a text to its [JsonDerivedType]");
        return name;
    }

    private void Add(Declaration added)
    {
        var (name, type, options) = added;
        var same = _types.FindIndex(other => (other.Name, other.Type, other.Options.Codec) == (name, type, options.Codec));
        if (same >= 0)
        {
            if (options.Strict)
                _types[same] = added;       // a type is strict if one of its lists is
            return;
        }

        if (_types.Find(other => other.Name == name && other.Type != type) is { } namesake)
            throw new ConfigurationException($"{namesake.Type} and {type} both have the name '{name}': give the newer one another name");
        if (_types.Find(other => other.Type == type) is { } earlier)
            throw new ConfigurationException($"{type} is listed as '{earlier.Name}' and as '{name}': give it one name and one codec");
        _types.Add(added);
    }
}
