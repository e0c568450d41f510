using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Actors.Typed;

/// <summary>Finds the members that JSON skips while it reads a value, at any depth and without a second pass.</summary>
/// <remarks>Each type gets a property for extension data. JSON touches that property only when it meets an unknown member.</remarks>
internal static class UnknownMembers
{
    [ThreadStatic]
    private static Dictionary<Type, Skipped>? Found;

    /// <summary>Options that read the same values, and note the unknown members for <see cref="Take"/>.</summary>
    public static JsonSerializerOptions Noting(JsonSerializerOptions options) =>
        new(options) { TypeInfoResolver = new Resolver(options.TypeInfoResolver!) };

    /// <summary>The members that this thread has skipped since the last call.</summary>
    public static (Type Type, string Member)[] Take()
    {
        if (Found is not { } found)
            return [];
        Found = null;
        return [.. found.SelectMany(type => type.Value.Keys.Select(member => (type.Key, member)))];
    }

    private static bool SkipsMembers(JsonTypeInfo contract)
    {
        if (contract.Kind is not JsonTypeInfoKind.Object || Nullable.GetUnderlyingType(contract.Type) is not null)
            return false;
        var handling = contract.UnmappedMemberHandling ?? contract.Options.UnmappedMemberHandling;
        return handling is JsonUnmappedMemberHandling.Skip && !contract.Properties.Any(property => property.IsExtensionData);
    }

    private static void AddExtensionData(JsonTypeInfo contract)
    {
        var property = contract.CreateJsonPropertyInfo(typeof(Skipped), "<unknown members>");
        property.IsExtensionData = true;
        property.Get = _ => SkippedIn(contract.Type);
        property.Set = (_, _) => { };
        property.ShouldSerialize = (_, _) => false;
        contract.Properties.Add(property);
    }

    private static Skipped SkippedIn(Type type)
    {
        Found ??= [];
        if (Found.TryGetValue(type, out var skipped))
            return skipped;
        return Found[type] = [];
    }

    private sealed class Skipped : Dictionary<string, JsonElement>;

    private sealed class Resolver(IJsonTypeInfoResolver inner) : IJsonTypeInfoResolver
    {
        private static readonly DefaultJsonTypeInfoResolver Reflection = new();

        // A generated resolver does not know the types of the added property.
        private static readonly Type[] Added = [typeof(Skipped), typeof(string), typeof(JsonElement)];

        public JsonTypeInfo? GetTypeInfo(Type type, JsonSerializerOptions options)
        {
            if (inner.GetTypeInfo(type, options) is not { } contract)
                return Added.Contains(type) ? Reflection.GetTypeInfo(type, options) : null;
            if (SkipsMembers(contract))
                AddExtensionData(contract);
            return contract;
        }
    }
}
