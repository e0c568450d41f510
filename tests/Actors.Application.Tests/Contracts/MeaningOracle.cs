using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Actors.Application.Tests.Contracts;

/// <summary>What a generated member or value of an enum stands for, in each release.</summary>
/// <param name="declared">The text of its default; empty without one.</param>
[AttributeUsage(AttributeTargets.Property | AttributeTargets.Field)]
public sealed class MeaningAttribute(string id, string declared) : Attribute
{
    public string Id => id;

    public string Declared => declared;
}

/// <summary>Writes random values with one type, reads them with another, and compares the objects. It knows nothing of contracts.</summary>
internal sealed class MeaningOracle(JsonSerializerOptions json, Random random)
{
    private const string Null = "null";

    private readonly NullabilityInfoContext _nullability = new();

    /// <summary>Only values that the type itself reads back, because a node stores no others.</summary>
    public List<(string Json, List<Leaf> Leaves)> Store(Type type, int attempts)
    {
        List<(string, List<Leaf>)> stored = [];
        for (var attempt = 0; attempt < attempts; attempt++)
        {
            var value = ValueOf(type, mayBeBlank: false);
            var leaves = LeavesOf(value);
            try
            {
                var text = JsonSerializer.Serialize(value, type, json);
                if (leaves.SequenceEqual(LeavesOf(JsonSerializer.Deserialize(text, type, json))))
                    stored.Add((text, leaves.FindAll(leaf => !IsIgnored(leaf.Member))));
            }
            catch (Exception e) when (e is JsonException or ArgumentException or InvalidOperationException or NotSupportedException)
            {
                // JSON refuses the value, such as a NaN.
            }
        }

        return stored;
    }

    /// <summary>Null when each value is read as it was meant.</summary>
    /// <param name="isRollback">True asks nothing of the members that the writer lacks.</param>
    public string? WhyMisread(List<(string Json, List<Leaf> Leaves)> stored, Type reader, bool isRollback) => stored
        .Select(value => WhyMisread(value.Json, value.Leaves, reader, isRollback) is { } why ? $"{why} in {value.Json}" : null)
        .FirstOrDefault(why => why is not null);

    private static bool IsIgnored(PropertyInfo? member) =>
        member?.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition is JsonIgnoreCondition.Always;

    private static string[] ElementsOf(PropertyInfo member) =>
        [.. member.GetCustomAttribute<TupleElementNamesAttribute>()?.TransformNames.OfType<string>() ?? []];

    private static List<Leaf> LeavesOf(object? value) => [.. LeavesOf(value, path: "", member: null)];

    private static IEnumerable<Leaf> LeavesOf(object? value, string path, PropertyInfo? member) => value switch
    {
        _ when IsIgnored(member) => [new(path, "ignored", member)],
        null => [new(path, Null, member)],
        IDictionary map => map.Keys.Cast<object>().SelectMany(key => LeavesOf(key, path, member).Concat(LeavesOf(map[key], path, member))),
        IList list => list.Cast<object?>().SelectMany(item => LeavesOf(item, path, member)).DefaultIfEmpty(new(path, "empty", member)),
        Enum => [new(path, value.GetType().GetField($"{value}")?.GetCustomAttribute<MeaningAttribute>()!.Id ?? "no value", member)],
        ITuple tuple => ElementsOf(member!).Select((name, place) => new Leaf($"{path}/{name}", $"{tuple[place]}", Member: null))
            .Prepend(new(path, "tuple", member)),
        IUnion union => LeavesOf(union.Value, path, member),
        _ when value.GetType().Namespace is nameof(System) => [new(path, string.Create(CultureInfo.InvariantCulture, $"{value}"), member)],
        _ => value.GetType().GetProperties().Where(each => each.IsDefined(typeof(MeaningAttribute)))
            .SelectMany(each => LeavesOf(each.GetValue(value), $"{path}/{each.GetCustomAttribute<MeaningAttribute>()!.Id}", each))
            .Prepend(new(path, value.GetType().Name, member)),
    };

    private string? WhyMisread(string text, List<Leaf> written, Type reader, bool isRollback)
    {
        List<Leaf> read;
        try
        {
            read = LeavesOf(JsonSerializer.Deserialize(text, reader, json));
        }
        catch (Exception e) when (e is JsonException or NotSupportedException)
        {
            return e.Message;
        }

        var writtenAt = written.ToLookup(leaf => leaf.Path, leaf => leaf.Text);
        var gone = written.ExceptBy(read.Select(leaf => leaf.Path), leaf => leaf.Path).Select(leaf => Path.GetFileName(leaf.Path)).ToList();

        // An old release that ignores a member is like one that lacks it.
        foreach (var same in read.Where(leaf => !isRollback || !IsIgnored(leaf.Member)).GroupBy(leaf => leaf.Path))
        {
            var isNew = !writtenAt.Contains(same.Key);
            if (!isNew && !same.Select(leaf => leaf.Text).SequenceEqual(writtenAt[same.Key]))
                return $"{same.Key} is read as {same.First().Text}";
            if (isNew && same.First().Member is not null && gone.Contains(Path.GetFileName(same.Key)))
                return $"{same.Key} has lost its value in a move";
            if (isNew && !isRollback && writtenAt.Contains(Path.GetDirectoryName(same.Key)!.TrimEnd('/')) && !HasItsDefault(same.First()))
                return $"the new {same.Key} is {same.First().Text}";
        }

        return null;
    }

    private bool HasItsDefault(Leaf leaf)
    {
        if (leaf.Member is not { } member || IsIgnored(member))
            return true;
        if (member.GetCustomAttribute<MeaningAttribute>()!.Declared is [_, ..] declared)
            return leaf.Text == declared;
        var isParameter = member.DeclaringType!.GetConstructors().Any(each => each.GetParameters().Length > 0);
        return _nullability.Create(member).ReadState is NullabilityState.Nullable || (member.PropertyType.IsValueType && !isParameter);
    }

    private object? ValueOf(Type type, bool mayBeBlank = true)
    {
        if (mayBeBlank && random.Next(6) == 0)
            return type.IsValueType ? Activator.CreateInstance(type) : null;
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (type.IsEnum)
            return Enum.ToObject(type, random.Next(Enum.GetValues(type).Length));
        if (type.IsAssignableTo(typeof(ITuple)))
            return Activator.CreateInstance(type, [.. type.GenericTypeArguments.Select(element => ValueOf(element))]);
        if (type.IsAssignableTo(typeof(IUnion)) && random.GetItems(type.GetConstructors(), 1)[0] is var constructor)
            return constructor.Invoke([ValueOf(constructor.GetParameters()[0].ParameterType, mayBeBlank: false)]);
        if (type.IsArray || type.IsGenericType)
            return CollectionOf(type);
        if (type.IsAbstract)
            return ValueOf(random.GetItems(type.GetCustomAttributes<JsonDerivedTypeAttribute>().ToArray(), 1)[0].DerivedType, mayBeBlank);
        if (type.Namespace == nameof(System))
            return ScalarOf(type);
        var value = RuntimeHelpers.GetUninitializedObject(type);
        foreach (var property in type.GetProperties().Where(each => each.CanWrite))
            property.SetValue(value, ValueOf(property.PropertyType));
        return value;
    }

    private object CollectionOf(Type type)
    {
        var item = type.GetElementType() ?? type.GenericTypeArguments[^1];
        var collection = type.IsArray ? Array.CreateInstance(item, 1) : Activator.CreateInstance(type)!;
        if (collection is Array array)
            array.SetValue(ValueOf(item), 0);
        else if (collection is IDictionary map)
            map.Add(ValueOf(type.GenericTypeArguments[0], mayBeBlank: false)!, ValueOf(item));
        else
            ((IList)collection).Add(ValueOf(item));
        return collection;
    }

    private object ScalarOf(Type type) => Type.GetTypeCode(type) switch
    {
        TypeCode.Byte => (byte)random.Next(),
        TypeCode.Int16 => (short)random.Next(),
        TypeCode.Int32 => (int)random.NextInt64(),
        TypeCode.UInt32 => (uint)random.NextInt64(),
        TypeCode.Int64 => random.NextInt64(),
        TypeCode.Single => 1 + random.NextSingle(),
        TypeCode.Double => random.Next(8) == 0 ? double.NaN : 1 + random.NextDouble(),
        TypeCode.Decimal => random.NextInt64() / 7m,
        TypeCode.Boolean => random.Next(2) == 0,
        TypeCode.String => $"text {random.Next()}",
        _ => (object)new Guid(random.Next(), 0, 0, new byte[8]),
    };

    /// <param name="Path">The meanings on the way to it.</param>
    /// <param name="Member">Null for the whole value, and for an element of a tuple.</param>
    internal sealed record Leaf(string Path, string Text, PropertyInfo? Member);
}
