using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Actors.Replication;
using Actors.Typed.Messaging;
using Actors.Typed.RoundTrips;

namespace Actors.Typed;

/// <summary>Writes the same bytes as a <see cref="JsonCodec"/>, and either reads all of them back or refuses the value.</summary>
/// <remarks>System.Text.Json writes a property without a public setter, but skips it when it reads.</remarks>
/// <param name="level">The <see cref="GroupLevel"/> that decides what is refused.</param>
/// <param name="derived">Members that count as marked with <see cref="DerivedAttribute"/>.</param>
internal sealed class LosslessJson(JsonSerializerOptions options, int level, IReadOnlyCollection<Place>? derived = null) : IValueCodec
{
    private readonly JsonSerializerOptions _writing = level >= GroupLevel.WholeValues ? DerivedValues.Checking(options) : options;

    private readonly JsonWriterOptions _bounded = EncodingLimit.WriterOptionsOf(options);

    private readonly JsonSerializerOptions _reading = new(options)
    {
        TypeInfoResolver = (options.TypeInfoResolver ?? new DefaultJsonTypeInfoResolver()).WithAddedModifier(AddSetters)
            .WithAddedModifier(level >= GroupLevel.StructDefaults ? StructDefaults.AddTo : _ => { }),
    };

    private readonly ConcurrentDictionary<Type, AmbiguousParts> _ambiguousParts = [];
    private readonly ConcurrentDictionary<Type, bool> _mayHideData = [];

    public ValueShapes Shapes => field ??= new ValueShapes(_reading, new StateFields(derived ?? []));

    public bool ComparesObjects => level >= GroupLevel.ComparedObjects;

    private JsonSerializerOptions Noting => field ??= UnknownMembers.Noting(_reading);

    /// <summary>The codec to use in place of <paramref name="codec"/>, which is null for the default.</summary>
    public static IValueCodec For(IValueCodec? codec) => (codec ??= JsonCodec.Default) is JsonCodec json ? json.Lossless : codec;

    public AmbiguousParts AmbiguousIn(Type key) => _ambiguousParts.GetOrAdd(key, KeyForms.AmbiguousIn, Shapes);

    /// <exception cref="CommandRejectedException">A property would be missing or have another value when it is read.</exception>
    public byte[] Encode<T>(T value)
    {
        var bytes = EncodeUnchecked(value);
        if (PathOfOtherJson(value, bytes) is not { } path)
            return bytes;
        if (ComparesObjects && !Check(value, bytes).Any(finding => finding.IsCertain))
            return bytes;       // for example, only the order of a set differs
        throw new CommandRejectedException(
            $"{value!.GetType().Name}{path} would lose its data in JSON: give it a setter or a parameter of the constructor, "
            + "mark its field with [JsonInclude], or leave it out with [JsonIgnore]");
    }

    /// <summary>For a client. The bytes of a command are all that its replicas get, so they cannot notice what it has lost.</summary>
    /// <exception cref="CommandRejectedException">The command would lose data, also in a private field or a comparer.</exception>
    public static byte[] EncodeCommand<T>(T command, IValueCodec codec)
    {
        var bytes = codec.Encode(command);
        if (codec is not LosslessJson json || !json._mayHideData.GetOrAdd(typeof(T), MayHideData, json.Shapes))
            return bytes;
        var loss = Array.Find(json.Check(command, bytes), finding => finding.Hidden is not HiddenData.None);
        return loss is null ? bytes : throw new CommandRejectedException(loss.Text);
    }

    /// <summary>Writes a value without reading it back. Call <see cref="Check"/> next.</summary>
    /// <exception cref="CommandRejectedException">See <see cref="DerivedValues"/>.</exception>
    /// <exception cref="EncodingLimitException">The caller has set a limit, and the value is over it.</exception>
    public byte[] EncodeUnchecked<T>(T value) =>
        EncodingLimit.IsSet ? EncodingLimit.Write(value, _writing, _bounded) : JsonSerializer.SerializeToUtf8Bytes(value, _writing);

    /// <summary>Reads the bytes of a value back, and compares the objects. So it also finds the state that was never written.</summary>
    public Finding[] Check<T>(T value, byte[] bytes)
    {
        if (value is null || DeepEquality.IsScalar(typeof(T)))
            return [];
        T read;
        try
        {
            read = Decode<T>(bytes);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return [FailingPart.OfRead(value, Shapes.Of(typeof(T)))];
        }

        var differences = ValueComparison.Differences(value, read, typeof(T), Shapes);
        if (differences.Count == 0)
            return [];
        var jsonDiffers = differences.Exists(difference => difference.IsChange) && PathOfOtherJson(value, bytes) is not null;
        return [.. differences.Select(difference => difference.ToFinding(jsonDiffers))];
    }

    public T Decode<T>(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return JsonSerializer.Deserialize<T>(bytes, _reading)!;
        }
        catch (Exception e) when (e is NotSupportedException or InvalidOperationException)
        {
            // JSON cannot create the type of a property without a setter. Stored values stay readable when that property is skipped.
            return JsonSerializer.Deserialize<T>(bytes, options)!;
        }
    }

    /// <summary>Reads the same value as the other overload, and names the members that its types do not know.</summary>
    public T Decode<T>(ReadOnlySpan<byte> bytes, out (Type Type, string Member)[] unknown)
    {
        try
        {
            return JsonSerializer.Deserialize<T>(bytes, Noting)!;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return Decode<T>(bytes);        // the search for unknown members must change no result
        }
        finally
        {
            unknown = UnknownMembers.Take();
        }
    }

    /// <summary>New options that write as this codec does, but with a change to the contract of each type.</summary>
    public JsonSerializerOptions OptionsWith(Action<JsonTypeInfo> modifier) =>
        new(options) { TypeInfoResolver = (options.TypeInfoResolver ?? new DefaultJsonTypeInfoResolver()).WithAddedModifier(modifier) };

    /// <summary>True when <paramref name="read"/> has taken nothing from the members of its message.</summary>
    public bool IsUnrelated<T>(ReadOnlySpan<byte> message, T read) =>
        level >= GroupLevel.WholeValues && read is not null && UnrelatedMessages.IsUnrelated(message, typeof(T), read, _writing);

    /// <summary>Why no value of <paramref name="type"/>, or of a type inside it, could be read. Null when all can.</summary>
    public string? WhyUnreadable(Type type)
    {
        _reading.MakeReadOnly();        // only then does JSON complete and check its contracts
        return new ReadableTypes(_reading).WhyUnreadable(type, type.Name);
    }

    /// <summary>The path of the first property that has other JSON after the value was read back. Null when there is none.</summary>
    private string? PathOfOtherJson<T>(T value, byte[] bytes)
    {
        if (bytes is not [(byte)'{' or (byte)'[', ..] || WrittenAgain<T>(bytes) is not { } again || bytes.AsSpan().SequenceEqual(again))
            return null;
        var later = JsonSerializer.SerializeToElement(value, options);
        return Difference(JsonElement.Parse(bytes), JsonElement.Parse(again), later);
    }

    /// <summary>Null for a type that cannot be read at all. That is no silent loss, and its reader may use another type.</summary>
    private byte[]? WrittenAgain<T>(byte[] bytes)
    {
        try
        {
            return JsonSerializer.SerializeToUtf8Bytes(Decode<T>(bytes), options);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null;
        }
    }

    /// <summary>The path of the first property that was read with another value. Null when there is none.</summary>
    /// <param name="written">The value.</param>
    /// <param name="read">The value that was read from it.</param>
    /// <param name="later">The first value, written once more. A property that changes by itself, such as an age, loses nothing.</param>
    private static string? Difference(JsonElement written, JsonElement read, JsonElement later)
    {
        if (JsonElement.DeepEquals(written, read))
            return null;
        if (written.ValueKind != later.ValueKind)
            return null;
        IEnumerable<(string Step, string? Path)>? parts = (written.ValueKind, read.ValueKind) switch
        {
            (JsonValueKind.Object, JsonValueKind.Object) => PropertyDifferences(written, read, later),
            (JsonValueKind.Array, JsonValueKind.Array) => written.EnumerateArray().Zip(read.EnumerateArray(), later.EnumerateArray())
                .Select((item, index) => ($"[{index}]", Difference(item.First, item.Second, item.Third))),
            _ => null,
        };
        if (parts?.FirstOrDefault(part => part.Path is not null) is (var step, { } rest))
            return step + rest;
        return HasOtherShape(written, read) || JsonElement.DeepEquals(written, later) ? "" : null;
    }

    // A look-up in a JsonElement reads all its properties, and a dictionary may have a million.
    private static IEnumerable<(string Step, string? Path)> PropertyDifferences(JsonElement written, JsonElement read, JsonElement later)
    {
        var readByName = read.EnumerateObject().ToLookup(property => property.Name, property => property.Value);
        var laterByName = later.EnumerateObject().ToLookup(property => property.Name, property => property.Value);
        foreach (var property in written.EnumerateObject())
        {
            var name = property.Name;
            if (!readByName.Contains(name))
                yield return ($".{name}", "");
            else if (laterByName.Contains(name))
                yield return ($".{name}", Difference(property.Value, readByName[name].Last(), laterByName[name].Last()));
        }
    }

    // A part that changes by itself must not hide that the object or list around it is lost.
    private static bool HasOtherShape(JsonElement written, JsonElement read) => written.ValueKind switch
    {
        JsonValueKind.Object => read.ValueKind is not JsonValueKind.Object,
        JsonValueKind.Array => read.ValueKind is not JsonValueKind.Array || read.GetArrayLength() != written.GetArrayLength(),
        _ => false,
    };

    private static bool MayHideData(Type type, ValueShapes shapes)
    {
        try
        {
            return shapes.Within(type).Any(each => each.Shape.Unwritten.Length > 0 || each.Shape.IsUnordered);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return true;        // JSON has no contract for one of its subtypes
        }
    }

    private static void AddSetters(JsonTypeInfo type)
    {
        foreach (var property in type.Properties.Where(property => property is { Get: not null, Set: null } && CanBeRead(property)))
            property.Set = SetterOf(property.AttributeProvider);
    }

    // Values with a property of an abstract type could be read as long as that property was skipped, and must stay readable.
    private static bool CanBeRead(JsonPropertyInfo property) =>
        !property.PropertyType.IsAbstract
        || property.PropertyType.IsAssignableTo(typeof(IEnumerable))
        || property.PropertyType.IsDefined(typeof(JsonDerivedTypeAttribute), inherit: false)
        || property.Options.Converters.Any(converter => converter is ILosslessConverter && converter.Type == property.PropertyType);

    private static Action<object, object?>? SetterOf(ICustomAttributeProvider? member) => member switch
    {
        FieldInfo field => field.SetValue,
        PropertyInfo { SetMethod: not null } property => property.SetValue,
        PropertyInfo property => SetterOf(property.DeclaringType!.GetField($"<{property.Name}>k__BackingField", StateFields.Own)),
        _ => null,
    };
}
