using System.ComponentModel;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Actors.Typed;
using Actors.Typed.RoundTrips;

namespace Actors.Contracts;

/// <summary>Gives each part of a contract of this program its <see cref="Example"/>.</summary>
internal sealed class ExampleRecorder(ExampleReader reader)
{
    public void Record(SchemaPart root)
    {
        var options = reader.Shapes.Options;
        root.Example = ExampleOf(owner: null, root) with { MaxDepth = options.MaxDepth };
        if (options.ReferenceHandler == ReferenceHandler.Preserve)
            root.Example = root.Example with { Form = "references" };
        foreach (var owner in root.Schema.Within())
            owner.Parts.ForEach(part => part.Example = ExampleOf(owner, part));
    }

    /// <summary>Why stored values that lack a member would get a value that its class does not declare. Usually null.</summary>
    /// <param name="absent">The reading without the member.</param>
    public static string? WhyNoDefault(JsonPropertyInfo member, Reading? absent)
    {
        if (absent?.Value is { } owner && !IsBlank(member.Get!(owner)))
            return null;
        var parameters = ParametersOf(member);
        var attribute = (member.AttributeProvider as MemberInfo)?.GetCustomAttribute<DefaultValueAttribute>();
        var declared = parameters.Where(each => each.HasDefaultValue).Select(each => each.DefaultValue).ToList();
        if (absent is not null && !declared.Append(attribute?.Value).All(IsBlank))
            return "JSON does not use its default: give it an initializer, or mark the constructor with [JsonConstructor]";

        // A property's "= 0" leaves no trace in the compiled code.
        var mayHaveInitializer = parameters.Count == 0 && (member.PropertyType.IsValueType || absent is null);
        var isOptional = declared.Count > 0 || member.IsGetNullable || mayHaveInitializer;
        return isOptional ? null : "it has no default: give it one, or let it be nullable";
    }

    private static bool IsBlank(object? value) =>
        value is null || (value is ValueType && value.Equals(RuntimeHelpers.GetUninitializedObject(value.GetType())));

    private static List<ParameterInfo> ParametersOf(JsonPropertyInfo member) =>
    [
        .. member.DeclaringType.GetConstructors().SelectMany(constructor => constructor.GetParameters())
            .Append(member.AssociatedParameter?.AttributeProvider as ParameterInfo).OfType<ParameterInfo>()
            .Where(parameter => string.Equals(parameter.Name, WrittenMember.NameOf(member), StringComparison.OrdinalIgnoreCase)),
    ];

    // Such an initializer may read a clock or the environment, and the next start of the same release must record the same.
    private static bool MayBeComputed(JsonPropertyInfo member, object value)
    {
        if (ParametersOf(member).Exists(parameter => parameter.HasDefaultValue && Equals(parameter.DefaultValue, value)))
            return false;
        var calls = member.DeclaringType.GetConstructors(StateFields.Own)
            .SelectMany(constructor => new CompiledMethod(constructor).Instructions).Select(each => each.Callee);
        return value is DateTime or DateTimeOffset or DateOnly or TimeOnly or Guid || calls.OfType<MethodInfo>().Any(MayVary);

        static bool MayVary(MethodInfo called) => called is { IsStatic: true, IsGenericMethod: false } && called.ReturnType != typeof(void);
    }

    private static string? CodeOf(Schema? owner, SchemaPart part) => owner?.Kind switch
    {
        Schema.Object when part.Property is { } member => WrittenMember.NameOf(member),
        Schema.Subtypes => part.Schema.Type?.Name,
        Schema.TextEnum => Array.Find(owner.Type!.GetFields(), value => value.IsLiteral && SchemaBuilder.TextOf(value) == part.Name)?.Name,
        _ => null,
    };

    // JSON writes A | B as the name of that combination, so the name must not gain a flag.
    private static string? FlagsIn(Type type, string name)
    {
        if (!type.IsDefined(typeof(FlagsAttribute)) || !Enum.TryParse(type, name, ignoreCase: true, out var value))
            return null;
        var flags = Enum.GetValues(type).Cast<Enum>().Where(each => Int128.IsPow2(NumberOf(each)) && ((Enum)value).HasFlag(each));
        return flags.Distinct().Count() is > 1 and var count ? $"as {count} flags" : null;

        static Int128 NumberOf(Enum flag) => Int128.Parse(flag.ToString("D"), CultureInfo.InvariantCulture);
    }

    private static string? OrderOf(Type type) => CollectionType.Of(type).IsStack ? "a stack" : null;

    private Example ExampleOf(Schema? owner, SchemaPart part)
    {
        var example = new Example { Code = CodeOf(owner, part) is { } code && code != part.Name ? code : null };
        if (part.Schema.Kind is Schema.Object && reader.Shapes.Of(part.Schema.Type!) is var shape)
        {
            var unknown = shape.Contract.UnmappedMemberHandling ?? reader.Shapes.Options.UnmappedMemberHandling;
            string[] computed = [.. shape.Computed.Select(member => member.Property.Name)];
            example = example with { Computed = computed is [] ? null : computed, RefusesUnknown = unknown is not 0 };
        }

        if (owner?.Kind is Schema.Subtypes)
        {
            var subtypes = reader.Shapes.Of(owner.Type!).Contract.PolymorphismOptions!.DerivedTypes;
            var hasNumber = subtypes.Any(each => each.DerivedType == part.Schema.Type && each.TypeDiscriminator is int);
            return example with { Form = hasNumber ? "a number as its discriminator" : null };
        }

        if (owner?.Kind is Schema.TextEnum)
            return example with { Form = FlagsIn(owner.Type!, example.Code ?? part.Name) };
        if (part.Property is { } member)
            example = WithDefault(example, owner!, part, member) with { Form = OrderOf(member.PropertyType) };
        var hasValues = owner is null or { Kind: Schema.Union } || part.Property is not null;
        return hasValues && part.Schema.IsCompared ? WithValues(example, owner, part) : example;
    }

    private Example WithValues(Example example, Schema? owner, SchemaPart part)
    {
        var values = new JsonArray();
        foreach (var value in ExampleValues.Of(part, withNulls: true))
        {
            if (reader.Read(owner, part, value) is not { Failure: null } reading || (reading.Json is null && value is not null))
                continue;
            if (ExampleValues.TextOf(reading.Json) != ExampleValues.TextOf(value))
                example = example with { Form = "numbers as text" };
            values.Add(reading.Json);
        }

        return example with { Values = values };
    }

    private Example WithDefault(Example example, Schema owner, SchemaPart part, JsonPropertyInfo member)
    {
        var names = (member.AttributeProvider as MemberInfo)?.GetCustomAttribute<TupleElementNamesAttribute>()?.TransformNames;
        example = example with { Tuple = names?.ToArray(), MayBeLeftOut = StructDefaults.MayBeLeftOut(member) };
        if (reader.ReadWithout(owner, part) is not { Value: { } read, Json: { } json } || !json.AsObject().ContainsKey(part.Name))
            return example with { DefaultVaries = true };
        if (member.Get!(read) is not { } value || IsBlank(value))
            return example;
        var again = reader.ReadWithout(owner, part)?.Json?[part.Name];
        var varies = MayBeComputed(member, value) || !JsonNode.DeepEquals(json[part.Name], again);
        return varies ? example with { DefaultVaries = true } : example with { Default = ExampleReader.Emptied(json[part.Name], part) };
    }
}
