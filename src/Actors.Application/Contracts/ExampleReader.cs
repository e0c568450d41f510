using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Actors.Typed.RoundTrips;

namespace Actors.Contracts;

/// <summary>What the serializer has made of an example: the object and its JSON, or the failure.</summary>
internal sealed record Reading(object? Value = null, JsonNode? Json = null, Exception? Failure = null);

/// <summary>Reads examples with the types of this program. A member is read in an object whose other members fit this program.</summary>
/// <param name="root">The type of the whole value.</param>
internal sealed class ExampleReader(ValueShapes shapes, Type root)
{
    /// <summary>Types that have each other several times would multiply their examples.</summary>
    private const int MaxObjectLength = 8 << 10;

    private static readonly ConditionalWeakTable<ValueShapes, JsonSerializerOptions> Writing = [];

    private readonly Dictionary<Schema, JsonNode?> _wholes = [];

    public ValueShapes Shapes => shapes;

    /// <summary>A value of an object or union. Null when its code refuses each attempt.</summary>
    public JsonNode? WholeOf(Schema schema)
    {
        if (_wholes.TryAdd(schema, value: null))
        {
            var written = AttemptsFor(schema).Select(attempt => Read(attempt.Json, attempt.Type, schema.Type!).Json);
            _wholes[schema] = written.FirstOrDefault(json => json?.ToJsonString().Length < MaxObjectLength);
        }

        return _wholes[schema]?.DeepClone();
    }

    /// <summary>Null when this program has no example for the owner, or for an object in the value.</summary>
    /// <param name="owner">An object or union. Null for the whole value.</param>
    /// <returns>The JSON is that of the part, with empty objects. It is null when any data in these has changed.</returns>
    public Reading? Read(Schema? owner, SchemaPart part, JsonNode? example)
    {
        var value = ExampleValues.Replace(example, part.Schema, WholeOf);
        if (!JsonNode.DeepEquals(Emptied(value, part), example))
            return null;
        var isMember = owner?.Kind is Schema.Object;
        var type = owner?.Type ?? root;
        var reading = isMember ? ReadObject(owner!, json => json[part.Name] = value) : Read(value, type, writtenAs: type);
        if (reading is not { Failure: null })
            return reading;
        var written = isMember ? reading.Json?[part.Name] : reading.Json;
        return reading with { Json = Unquoted(written) == Unquoted(value) ? Emptied(written, part) : null };
    }

    /// <summary>Reads the example of an object after a change. Null when it has none.</summary>
    public Reading? ReadObject(Schema owner, Action<JsonObject> change)
    {
        if (WholeOf(owner) is not JsonObject json)
            return null;
        change(json);
        return Read(json, owner.Type!, owner.Type!);
    }

    public Reading? ReadWithout(Schema owner, SchemaPart member) => ReadObject(owner, json => json.Remove(member.Name));

    public static JsonNode? Emptied(JsonNode? value, SchemaPart part) => ExampleValues.Replace(value, part.Schema, _ => new JsonObject());

    private static string Unquoted(JsonNode? value) => ExampleValues.TextOf(value).Replace("\"", "", StringComparison.Ordinal);

    // A constructor may refuse the value of one member, such as an address without an @.
    private IEnumerable<(JsonNode? Json, Type Type)> AttemptsFor(Schema schema)
    {
        if (schema.Kind is Schema.Union)
            return schema.Parts.Select(each => (OrdinaryValueOf(each), schema.Type!));
        if (schema.Type!.IsAbstract)
            return schema.Parts.SelectMany(list => list.Schema.Parts)
                .Select(each => (OrdinaryValueOf(each), each.Schema.Type ?? schema.Type));
        var members = schema.Parts.Where(part => part.Property is not null)
            .Select(part => KeyValuePair.Create(part.Name, OrdinaryValueOf(part))).Where(member => member.Value is not null).ToList();
        var choices = members.Select(left => members.Where(member => member.Key != left.Key)).Prepend(members).Append([]);
        return choices.Select(chosen =>
            ((JsonNode?)new JsonObject(chosen.Select(member => KeyValuePair.Create(member.Key, member.Value?.DeepClone()))), schema.Type));
    }

    private JsonNode? OrdinaryValueOf(SchemaPart part) =>
        ExampleValues.Replace(ExampleValues.Of(part, withNulls: false).FirstOrDefault(), part.Schema, WholeOf);

    private Reading Read(JsonNode? json, Type type, Type writtenAs)
    {
        try
        {
            var value = JsonSerializer.Deserialize(ExampleValues.TextOf(json), type, shapes.Options);
            return new Reading(value, JsonSerializer.SerializeToNode(value, writtenAs, Writing.GetOrAdd(shapes, WritingOptionsOf)));
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return new Reading(Failure: e);
        }
    }

    // These options show each stored member, and run no computed one.
    private static JsonSerializerOptions WritingOptionsOf(ValueShapes shapes) => new(shapes.Options)
    {
        ReferenceHandler = null,
        TypeInfoResolver = shapes.Options.TypeInfoResolver!.WithAddedModifier(contract =>
        {
            foreach (var member in contract.Properties.Where(member => member.Get is not null))
            {
                member.ShouldSerialize = (_, _) => true;
                if (Array.Exists(shapes.Of(contract.Type).Computed, computed => computed.Property.Name == member.Name))
                    member.Get = null;
            }
        }),
    };
}
