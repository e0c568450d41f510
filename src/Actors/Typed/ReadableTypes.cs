using System.Reflection;
using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Actors.Typed.RoundTrips;

namespace Actors.Typed;

/// <summary>Finds out, before the first value, whether JSON can build a type and all types inside it.</summary>
internal sealed class ReadableTypes(JsonSerializerOptions options)
{
    private const string OrConverter = ", or give the type a converter";

    private readonly HashSet<Type> _seen = [];

    /// <summary>The first obstacle and its remedy. Null when there is none.</summary>
    /// <param name="type">The type.</param>
    /// <param name="path">How the answer calls the place of the type.</param>
    public string? WhyUnreadable(Type type, string path)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (!_seen.Add(type))
            return null;
        if (type == typeof(object) && options.Converters.All(converter => !converter.CanConvert(type)))
            return $"{path} is an object, which would be read as a JsonElement: declare its type";
        JsonTypeInfo contract;
        try
        {
            contract = options.GetTypeInfo(type);
        }
        catch (Exception e) when (e is InvalidOperationException or NotSupportedException or ArgumentException)
        {
            return $"{path}: {e.Message}";
        }

        if (SupportedKinds.WhyRefused(contract, path) is { } refusal)
            return refusal;
        if (contract.Kind is JsonTypeInfoKind.Union)
            return contract.UnionCases.Select(each => WhyUnreadable(each.CaseType, path)).FirstOrDefault(found => found is not null);
        if (contract.Kind is JsonTypeInfoKind.Object)
            return WhyNoObject(contract, path);
        if (!IsSupported(contract))
            return $"{path} is a {type}, which JSON does not read: use another type, or give it a [JsonConverter]";
        return contract.ElementType is { } element ? WhyUnreadable(element, $"{path}[]") : null;
    }

    // The contract does not say whether a collection, its keys or a simple value can be read. Only an attempt does.
    private static bool IsSupported(JsonTypeInfo contract)
    {
        var sample = contract.Kind switch
        {
            JsonTypeInfoKind.Enumerable => "[]",
            JsonTypeInfoKind.Dictionary => """{"0":null}""",
            _ => "0",
        };
        try
        {
            _ = JsonSerializer.Deserialize(sample, contract);
            return true;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return e is not NotSupportedException;
        }
    }

    private static string? WhyNoInstance(JsonTypeInfo contract, string path)
    {
        var name = contract.Type.Name;
        if (contract.Type.IsAbstract)
        {
            var namesItsTypes = contract.PolymorphismOptions?.DerivedTypes.All(derived => derived.TypeDiscriminator is not null) ?? false;
            return namesItsTypes ? null : $"{path} is the abstract {name}: name each of its types with [JsonDerivedType]{OrConverter}";
        }

        if (contract.CreateObject is not null)
            return null;
        if (contract.ConstructorAttributeProvider is not ConstructorInfo constructor)
            return $"{name} has no public constructor, or several: mark one with [JsonConstructor] of System.Text.Json{OrConverter}";
        var bound = contract.Properties.Select(property => property.AssociatedParameter?.Name);
        return constructor.GetParameters().Select(parameter => parameter.Name).Except(bound).FirstOrDefault() is { } unbound
            ? $"the parameter '{unbound}' of the constructor of {name} has no property: add one with its name and type{OrConverter}"
            : null;
    }

    /// <summary>A member that Akka's JSON serializer stores because of an attribute, and that System.Text.Json does not see.</summary>
    private static MemberInfo? OverlookedMember(JsonTypeInfo contract)
    {
        var known = contract.Properties.Select(property => (property.AttributeProvider as MemberInfo)?.Name).ToHashSet();
        for (var type = contract.Type; type is not null; type = type.BaseType)
        {
            if (Array.Find(type.GetMembers(StateFields.Own), member => IsMarked(member) && !known.Contains(member.Name)) is { } found)
                return found;
        }

        return null;

        static bool IsMarked(MemberInfo member) =>
            member.IsDefined(typeof(Newtonsoft.Json.JsonPropertyAttribute)) || member.IsDefined(typeof(DataMemberAttribute));
    }

    private string? WhyNoObject(JsonTypeInfo contract, string path)
    {
        if (WhyNoInstance(contract, path) is { } reason)
            return reason;
        if (OverlookedMember(contract) is { } member)
            return $"{path}.{member.Name} would be lost: mark it with [JsonInclude]";
        var members = contract.Properties
            .Where(property => property is { CustomConverter: null, IsExtensionData: false, Get: not null })
            .Where(property => property.Set is not null || property.AssociatedParameter is not null)
            .Select(property => WhyUnreadable(property.PropertyType, $"{path}.{property.Name}"));
        var derived = (contract.PolymorphismOptions?.DerivedTypes ?? [])
            .Select(type => WhyUnreadable(type.DerivedType, type.DerivedType.Name));
        return members.Concat(derived).FirstOrDefault(found => found is not null);
    }
}
