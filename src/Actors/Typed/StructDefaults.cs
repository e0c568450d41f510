using System.Reflection;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Actors.Typed.RoundTrips;

namespace Actors.Typed;

/// <summary>Gives a member of a struct its declared default when the JSON lacks it.</summary>
/// <remarks>System.Text.Json runs no constructor of a struct by itself, and so would leave 0 or null there.</remarks>
internal static class StructDefaults
{
    public static void AddTo(JsonTypeInfo contract)
    {
        var type = contract.Type;
        if (!type.IsValueType || StateFields.IsOfPlatform(type) || contract.CreateObject is not { } createBlank)
            return;
        var constructors = type.GetConstructors();
        if (type.GetConstructor([]) is not null || constructors.MaxBy(each => each.GetParameters().Length) is not { } constructor)
            return;

        var blank = createBlank();
        var members = contract.Properties.Where(IsAlwaysWritten).ToArray();
        var first = DefaultsOf(members, constructor, blank);
        if (members.Select(member => member.Get!(blank)).SequenceEqual(first))
            return;

        // No two values may share a list.
        var canShare = Array.TrueForAll(first, value => value is null or string or ValueType);
        contract.CreateObject = () =>
        {
            var value = createBlank();
            foreach (var (member, declared) in members.Zip(canShare ? first : DefaultsOf(members, constructor, blank)))
            {
                if (declared is not null)
                    member.Set!(value, declared);
            }

            return value;
        };
    }

    /// <summary>True when JSON may lack the member, although its writer had it.</summary>
    public static bool MayBeLeftOut(JsonPropertyInfo member)
    {
        var declared = member.AttributeProvider?.GetCustomAttributes(inherit: true).OfType<JsonIgnoreAttribute>().FirstOrDefault();
        var canBeNull = !member.PropertyType.IsValueType || Nullable.GetUnderlyingType(member.PropertyType) is not null;
        return (declared?.Condition ?? member.Options.DefaultIgnoreCondition) switch
        {
            JsonIgnoreCondition.Never => declared is null && member.ShouldSerialize is not null,
            JsonIgnoreCondition.WhenWritingNull => canBeNull,
            _ => true,
        };
    }

    // A member that is left out for its 0 must be read as 0. A populated one would keep the items of its default.
    private static bool IsAlwaysWritten(JsonPropertyInfo member) =>
        member is { Get: not null, Set: not null, IsExtensionData: false, ObjectCreationHandling: not JsonObjectCreationHandling.Populate }
        && !MayBeLeftOut(member);

    private static object?[] DefaultsOf(JsonPropertyInfo[] members, ConstructorInfo constructor, object blank)
    {
        var parameters = constructor.GetParameters();
        try
        {
            var made = constructor.Invoke([.. parameters.Select(each => each.HasDefaultValue ? Type.Missing : null)]);
            return Array.ConvertAll(members, member => member.Get!(made));
        }
        catch (TargetInvocationException)
        {
            // The constructor refuses a missing argument, so only its parameters tell the defaults.
            return Array.ConvertAll(members, member =>
                Array.Find(parameters, each => IsDefaultOf(member, each))?.DefaultValue ?? member.Get!(blank));
        }
    }

    private static bool IsDefaultOf(JsonPropertyInfo member, ParameterInfo parameter) =>
        member.PropertyType.IsInstanceOfType(parameter.DefaultValue)
        && string.Equals(parameter.Name, WrittenMember.NameOf(member), StringComparison.OrdinalIgnoreCase);
}
