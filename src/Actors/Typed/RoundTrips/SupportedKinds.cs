using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Actors.Typed.RoundTrips;

/// <summary>Refuses the kinds of type that JSON cannot read back, or that no <see cref="ValueShape"/> can look into.</summary>
internal static class SupportedKinds
{
    private static readonly string[] OneValueOfEachKind = ["{}", "[]", "\"\"", "0", "true"];

    /// <summary>Looks only at this type, and not at those inside it. Null when it is supported.</summary>
    /// <param name="path">How the answer calls the place of the type.</param>
    public static string? WhyRefused(JsonTypeInfo contract, string path)
    {
        var name = contract.Type.Name;
        if (contract.Kind is JsonTypeInfoKind.Union && !TellsCasesApart(contract))
        {
            return $"{path} is the union {name}, whose cases JSON cannot tell apart: "
                + "use a base record that names each case with [JsonDerivedType], or give the union a [JsonConverter]";
        }

        return IsKnown(contract) ? null : $"{path} is a {name}, a kind of type that Actors cannot check: give it a [JsonConverter]";
    }

    // A union of F# claims to be an object, but has its cases only in its converter.
    private static bool IsKnown(JsonTypeInfo contract) => contract.Kind switch
    {
        JsonTypeInfoKind.Object => !contract.Converter.GetType().Name.StartsWith("FSharpUnion", StringComparison.Ordinal),
        JsonTypeInfoKind.None or JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary or JsonTypeInfoKind.Union => true,
        _ => false,
    };

    // Without a classifier, JSON chooses a case by the first token. It knows no token of an inner union.
    private static bool TellsCasesApart(JsonTypeInfo union)
    {
        if (union.TypeClassifier is not null)
            return true;
        var hasInnerUnion = union.UnionCases.Any(each => IsUnion(each.CaseType, union.Options));
        return !hasInnerUnion && !Array.Exists(OneValueOfEachKind, json => IsAmbiguous(json, union));
    }

    private static bool IsUnion(Type type, JsonSerializerOptions options) =>
        options.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type).Kind is JsonTypeInfoKind.Union;

    // The contract does not show which tokens lead to two cases. Only the failure of an attempt does.
    private static bool IsAmbiguous(string json, JsonTypeInfo union)
    {
        try
        {
            _ = JsonSerializer.Deserialize(json, union);
            return false;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return e is JsonException && e.Message.Contains("ambiguous", StringComparison.OrdinalIgnoreCase);
        }
    }
}
