using System.Reflection;
using System.Text.Json.Serialization;
using Actors.Typed;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Serialization;

namespace Actors.Hosting.NamedTypes;

/// <summary>A type with the name under which it is sent and stored.</summary>
internal sealed record Declaration(string Name, Type Type, JsonCodec Codec);

/// <summary>What the calls of <see cref="NamedTypesHosting.WithNamedTypes"/> on one builder have declared.</summary>
internal sealed class Declarations : Setup
{
    private readonly List<Declaration> _types = [];

    public IReadOnlyList<Declaration> Types => _types;

    public Dictionary<string, Type> FormerNames { get; } = [];

    /// <summary>What gives the former names to Akka's JSON serializer. Null while there are none.</summary>
    public NewtonSoftJsonSerializerSetup? FallbackSetup { get; set; }

    /// <summary>Checks and adds the types that <paramref name="baseType"/> lists, and returns them.</summary>
    public IEnumerable<Type> Add(Type baseType, JsonCodec codec)
    {
        var listed = baseType.GetCustomAttributes<JsonDerivedTypeAttribute>(inherit: false).ToList();
        if (listed.Count == 0)
            throw new ConfigurationException($"{baseType} lists no types: give it [JsonDerivedType(typeof(AType), \"a name\")] for each");
        foreach (var entry in listed)
        {
            var declaration = new Declaration(NameOf(entry, baseType), entry.DerivedType, codec);
            RequireReadable(declaration.Type, codec);
            Add(declaration);
        }

        return listed.Select(entry => entry.DerivedType);
    }

    public static void RequireReadable(Type type, JsonCodec codec)
    {
        if (ActorRefConverter.AddTo(codec, system: null).WhyUnreadable(type) is { } reason)
            throw new ConfigurationException($"{type} cannot be built from JSON: {reason}");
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
        var (name, type, _) = added;
        if (_types.Contains(added))
            return;
        if (_types.Find(other => other.Name == name && other.Type != type) is { } namesake)
            throw new ConfigurationException($"{namesake.Type} and {type} both have the name '{name}': give the newer one another name");
        if (_types.Find(other => other.Type == type) is { } earlier)
            throw new ConfigurationException($"{type} is listed as '{earlier.Name}' and as '{name}': give it one name and one codec");
        _types.Add(added);
    }
}
