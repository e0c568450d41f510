using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Actors.Replication;
using Actors.Typed.RoundTrips;

namespace Actors.Typed;

/// <summary>JSON writes a value as its declared type. This refuses a value whose own type has more members.</summary>
internal static class DerivedValues
{
    private static readonly DefaultJsonTypeInfoResolver Reflection = new();

    /// <summary>Options that write the same bytes, or throw a <see cref="CommandRejectedException"/>.</summary>
    public static JsonSerializerOptions Checking(JsonSerializerOptions options) =>
        new(options) { TypeInfoResolver = (options.TypeInfoResolver ?? Reflection).WithAddedModifier(AddCheck) };

    private static void AddCheck(JsonTypeInfo declared)
    {
        if (declared.Kind is not JsonTypeInfoKind.Object || declared.Type.IsSealed)
            return;
        var lostMembers = new ConcurrentDictionary<Type, string?>();
        declared.OnSerializing += value =>
        {
            var type = value.GetType();
            if (type != declared.Type && lostMembers.GetOrAdd(type, LostMember, declared) is { } member)
            {
                throw new CommandRejectedException(
                    $"{type.Name}.{member} would be lost, because JSON writes the value as {declared.Type.Name}: "
                    + $"add [JsonDerivedType(typeof({type.Name}), \"a name\")] to {declared.Type.Name}");
            }
        };
    }

    // The refusal is stored, so all replicas must name the same member. A generated resolver may not know the derived type.
    private static string? LostMember(Type type, JsonTypeInfo declared)
    {
        if (!AddsFields(type, declared.Type))
            return null;        // its further members are only computed
        var options = declared.Options;
        var derived = options.TypeInfoResolver!.GetTypeInfo(type, options) ?? Reflection.GetTypeInfo(type, options);
        var written = derived.Properties.Where(property => property.Get is not null).Select(WrittenMember.NameOf);
        return written.Except(declared.Properties.Select(WrittenMember.NameOf)).Min(StringComparer.Ordinal);
    }

    private static bool AddsFields(Type? type, Type declared)
    {
        const BindingFlags Own = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
        return type is not null && type != declared && (type.GetFields(Own).Length > 0 || AddsFields(type.BaseType, declared));
    }
}
