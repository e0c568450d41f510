using System.Collections.Concurrent;
using System.Reflection.Metadata;
using System.Runtime.Serialization;
using Akka.Configuration;
using Newtonsoft.Json.Serialization;

namespace Actors.Hosting.NamedTypes;

/// <summary>Lets Akka's JSON serializer find a renamed class, also as the element of an array or the argument of a generic type.</summary>
/// <param name="renamed">The classes by their former full names.</param>
/// <param name="inner">Finds all other types.</param>
internal sealed class FormerNames(IReadOnlyDictionary<string, Type> renamed, ISerializationBinder inner) : ISerializationBinder
{
    // The default of 20 parts is too few for a dictionary of lists of tuples.
    private static readonly TypeNameParseOptions Parsing = new() { MaxNodes = 200 };

    private readonly ConcurrentDictionary<(string? Assembly, string Name), Type> _found = [];

    public static void AddTo(Declarations declared, IReadOnlyList<(string Name, Type Type)> added)
    {
        foreach (var (name, type) in added)
        {
            var isFullName = TypeName.TryParse(name, out var parsed) && parsed is { IsSimple: true, AssemblyName: null };
            if (!isFullName || parsed!.FullName != name)
                throw new ConfigurationException($"'{name}' is no former name for {type}: write one like Shop.Cart+Added, no assembly");
            if (!declared.FormerNames.TryAdd(name, type) && declared.FormerNames[name] != type)
                throw new ConfigurationException($"{declared.FormerNames[name]} and {type} both have the former name '{name}': keep one");
        }
    }

    public Type BindToType(string? assemblyName, string typeName) =>
        _found.GetOrAdd((assemblyName, typeName), static (key, self) => self.Find(TypeName.Parse(key.Name, Parsing), key.Assembly), this);

    public void BindToName(Type serializedType, out string? assemblyName, out string? typeName)
    {
        if (renamed.GetValueOrDefault(serializedType.FullName!, serializedType) is var other && other != serializedType)
        {
            throw new SerializationException(
                $"{serializedType} would be read as {other}, whose former name it has: give it a declared name");
        }

        inner.BindToName(serializedType, out assemblyName, out typeName);
    }

    private Type Find(TypeName name, string? assembly)
    {
        if (!HasFormerName(name))
            return inner.BindToType(assembly, name.FullName);
        if (name.IsArray)
        {
            var element = Find(name.GetElementType(), assembly);
            return name.IsSZArray ? element.MakeArrayType() : element.MakeArrayType(name.GetArrayRank());
        }

        if (!name.IsConstructedGenericType)
            return renamed[name.FullName];
        var definition = name.GetGenericTypeDefinition().FullName;
        var generic = renamed.GetValueOrDefault(definition)?.GetGenericTypeDefinition() ?? inner.BindToType(assembly, definition);
        return generic.MakeGenericType([.. name.GetGenericArguments().Select(argument => Find(argument, argument.AssemblyName?.FullName))]);
    }

    private bool HasFormerName(TypeName name) => name switch
    {
        { IsArray: true } => HasFormerName(name.GetElementType()),
        { IsConstructedGenericType: true } => name.GetGenericArguments().Append(name.GetGenericTypeDefinition()).Any(HasFormerName),
        _ => renamed.ContainsKey(name.FullName),
    };
}
