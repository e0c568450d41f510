using System.Reflection;
using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Actors.Typed.RoundTrips;
using Akka.Util;
using Fallback = Newtonsoft.Json;

namespace Actors.Hosting.NamedTypes;

/// <summary>Finds the attributes and callbacks that Akka's default serializer obeys, and System.Text.Json does not.</summary>
/// <remarks>Each cure is the counterpart in System.Text.Json. The old attribute can stay, because old events still need it.</remarks>
internal static class FallbackAttributes
{
    private const string NeedsConverter = "has a [JsonConverter] of Newtonsoft.Json, which does not act: add one of System.Text.Json";

    private static readonly (Type Attribute, Type Counterpart)[] Callbacks =
    [
        (typeof(OnSerializingAttribute), typeof(IJsonOnSerializing)),
        (typeof(OnSerializedAttribute), typeof(IJsonOnSerialized)),
        (typeof(OnDeserializingAttribute), typeof(IJsonOnDeserializing)),
        (typeof(OnDeserializedAttribute), typeof(IJsonOnDeserialized)),
    ];

    public static IEnumerable<Finding> WithoutEffectIn(ValueShape shape)
    {
        if (StateFields.IsOfPlatform(shape.Type) || HasConverter(shape.Type, shape.Contract.Options))
            return [];
        var ofMembers =
            from member in shape.Restored.Concat(shape.Computed)
            where member.Info is not null
            from problem in ProblemsOf(member, member.Info!, shape.Type)
            select $"{member.Place} {problem}";
        return ProblemsOf(shape).Concat(ofMembers).Select(text => new Finding(Severity.Doubt, shape.Type, text));
    }

    /// <summary>The members that only System.Text.Json ignores. An application may have meant that for its HTTP API alone.</summary>
    /// <param name="isChangingOver">True while the fallback still stores them. Otherwise only its own attributes raise a doubt.</param>
    public static IEnumerable<Finding> DroppedFrom(ValueShape shape, StateFields fields, bool isChangingOver) =>
        from member in shape.Kind is ShapeKind.Object ? shape.Type.GetMembers(BindingFlags.Instance | BindingFlags.Public) : []
        where StateFields.IsIgnoredByJson(member) && StateFields.HasStorage(member)
        where WhyLeftOut(member, shape.Type) is null && !fields.IsDerived(member)
        where isChangingOver || IsListed(member)
        select new Finding(
            IsListed(member) ? Severity.Doubt : Severity.Notice,
            shape.Type,
            $"{shape.Type.Name}.{member.Name} is stored by Newtonsoft.Json, but has [JsonIgnore] of System.Text.Json: "
            + "remove that, or confirm it with [Derived]");

    private static IEnumerable<string> ProblemsOf(ValueShape shape)
    {
        var type = shape.Type;
        if (type.Has<Fallback.JsonConverterAttribute>())
            yield return $"{type.Name} {NeedsConverter}";
        if (type.IsAssignableTo(typeof(ISurrogated)))
            yield return $"{type.Name}.ToSurrogate is not called: give the type a converter of System.Text.Json";
        if (type.IsAbstract)
            yield break;
        var marked = Array.Find(type.GetConstructors(StateFields.Own), Has<Fallback.JsonConstructorAttribute>);
        var used = shape.Contract.ConstructorAttributeProvider as ConstructorInfo;
        if (marked is not null && marked != used && used?.Has<JsonConstructorAttribute>() is not true)
            yield return $"{type.Name} has a [JsonConstructor] of Newtonsoft.Json, which does not act: add that of System.Text.Json";
        var methods = StateFields.WithBases(type).SelectMany(each => each.GetMethods(StateFields.Own)).ToList();
        foreach (var (attribute, counterpart) in Callbacks)
        {
            if (!type.IsAssignableTo(counterpart) && methods.Find(method => method.IsDefined(attribute)) is { } callback)
                yield return $"{type.Name}.{callback.Name} is a callback that does not act: call it from {counterpart.Name}";
        }
    }

    private static IEnumerable<string> ProblemsOf(WrittenMember member, MemberInfo info, Type owner)
    {
        var property = member.Property;
        var condition = info.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition;
        var isDecided = info.Has<JsonIncludeAttribute>() || condition is JsonIgnoreCondition.Never or JsonIgnoreCondition.WhenWriting;
        if (!isDecided && WhyLeftOut(info, owner) is { } reason)
            yield return $"is written in spite of {reason}: add [JsonIgnore] or [JsonInclude] of System.Text.Json";

        var settings = info.GetCustomAttribute<Fallback.JsonPropertyAttribute>();
        var isConverted = property.CustomConverter is not null || HasConverter(property.PropertyType, property.Options);
        var hasConvertedItems = member.Shape?.Element is { } element && HasConverter(element.Type, property.Options);
        var lacksItemConverter = settings?.ItemConverterType is not null && !hasConvertedItems;
        if (!isConverted && (info.Has<Fallback.JsonConverterAttribute>() || lacksItemConverter))
            yield return NeedsConverter;

        var name = settings?.PropertyName ?? info.GetCustomAttribute<DataMemberAttribute>()?.Name ?? property.Name;
        if (name != property.Name && !info.Has<JsonPropertyNameAttribute>())
            yield return $"is not written as '{name}', so a rename would lose it: add [JsonPropertyName(\"{property.Name}\")]";

        var isRequired = info.Has<Fallback.JsonRequiredAttribute>() || settings?.Required is Fallback.Required.Always;
        if (isRequired && !property.IsRequired)
            yield return "is required only for Newtonsoft.Json: add [JsonRequired] of System.Text.Json";
        if (info.Has<Fallback.JsonExtensionDataAttribute>() && !property.IsExtensionData)
            yield return "takes unknown members only from Newtonsoft.Json: add [JsonExtensionData] of System.Text.Json";
    }

    private static string? WhyLeftOut(MemberInfo member, Type owner)
    {
        if (StateFields.IsIgnoredByFallback(member))
            return "an attribute that hides it from Newtonsoft.Json";
        if (owner.GetMethod($"ShouldSerialize{member.Name}", Type.EmptyTypes) is { } condition)
            return condition.Name;
        var isOptIn = owner.GetCustomAttribute<Fallback.JsonObjectAttribute>() is { } settings
            ? settings.MemberSerialization is Fallback.MemberSerialization.OptIn
            : StateFields.WithBases(owner).Any(Has<DataContractAttribute>);
        return isOptIn && !IsListed(member) ? "the [DataContract] or OptIn of its type" : null;
    }

    private static bool IsListed(MemberInfo member) => member.Has<DataMemberAttribute>() || member.Has<Fallback.JsonPropertyAttribute>();

    private static bool HasConverter(Type type, JsonSerializerOptions options)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        return type.Has<JsonConverterAttribute>() || options.Converters.Any(converter => converter.CanConvert(type));
    }

    private static bool Has<TAttribute>(this MemberInfo member) where TAttribute : Attribute => member.IsDefined(typeof(TAttribute));
}
