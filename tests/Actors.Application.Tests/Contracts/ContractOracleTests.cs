using System.Collections;
using System.Globalization;
using System.Text.Json;
using Actors.Contracts;
using Xunit.Abstractions;

namespace Actors.Application.Tests.Contracts;

/// <summary>The oracle writes values with the old type, reads them with the new one, and compares each member that both have.</summary>
[Gate]
public sealed class ContractOracleTests(ITestOutputHelper output)
{
    private const int Pairs = 120;
    private const int ValuesForEachPair = 30;

    private static readonly JsonSerializerOptions Json = CompiledCode.Json.Shapes.Options;

    [Theory, Seeds(1)]
    public void Each_mutation_that_misreads_a_value_is_refused_and_each_safe_one_starts_and_rolls_back(int seed)
    {
        var random = new Random(seed);
        var pairs = Enumerable.Range(0, Pairs).Select(number => DrawPair(random, isSafe: number % 3 == 0)).ToList();
        var compiled = CompiledCode.Of(string.Concat(pairs.Select((pair, number) =>
            $"namespace Old{number} {{ {pair.Old.Source} }} namespace New{number} {{ {pair.New.Source} }}")));

        List<(bool Misreads, bool IsRefused)> results = [];
        foreach (var (number, pair) in pairs.Index())
        {
            var old = compiled.GetType($"Old{number}.T")!;
            var changed = compiled.GetType($"New{number}.T")!;
            var misreads = Enumerable.Range(0, ValuesForEachPair).Any(_ => Misreads(ValueOf(old, random), changed));
            var refusal = CompiledCode.RefusalOf(old, changed);
            var about = $"seed {seed}, pair {number}: {refusal}\n{pair.Old.Source}\nbecomes\n{pair.New.Source}";
            Assert.True(refusal is not null || !misreads, $"a misreading type starts: {about}");
            Assert.True(refusal is null || !pair.IsSafe, $"a safe change is refused: {about}");
            Assert.Null(CompiledCode.RefusalOf(old, changed, old));
            var text = CompiledCode.ContractsOf(changed)[0].Text;
            Assert.Equal(text, SchemaText.Write(SchemaText.Read(text).Single()));
            results.Add((misreads, refusal is not null));
        }

        output.WriteLine(string.Join(", ", results.CountBy(result => result)));
        Assert.True(results.Count(result => result.Misreads) > Pairs / 4, "the mutations hardly ever misread a value");
    }

    private static (GeneratedType Old, GeneratedType New, bool IsSafe) DrawPair(Random random, bool isSafe)
    {
        var old = GeneratedType.Draw(random);
        var changed = isSafe ? old.WithSafeChange(random) : old.WithRiskyChange(random);
        var hasTwoChanges = !isSafe && random.Next(2) == 0;
        return (old, hasTwoChanges ? changed.WithSafeChange(random) : changed, isSafe);
    }

    private static bool Misreads(object value, Type changed)
    {
        try
        {
            var written = LeavesOf(value, path: "").ToList();
            var read = LeavesOf(JsonSerializer.Deserialize(JsonSerializer.Serialize(value, Json), changed, Json), path: "").ToList();
            var readAt = read.ToLookup(leaf => leaf.Path, leaf => leaf.Text);
            var isChanged = written.GroupBy(leaf => leaf.Path, leaf => leaf.Text)
                .Any(same => readAt.Contains(same.Key) && !same.SequenceEqual(readAt[same.Key]));
            var gone = written.Where(leaf => !readAt.Contains(leaf.Path)).Select(leaf => Path.GetFileName(leaf.Path));
            var hasMoved = read.ExceptBy(written.Select(leaf => leaf.Path), leaf => leaf.Path)
                .Any(leaf => gone.Contains(Path.GetFileName(leaf.Path)));
            return isChanged || hasMoved;
        }
        catch (Exception e) when (e is JsonException or NotSupportedException)
        {
            return true;
        }
    }

    private static IEnumerable<(string Path, string Text)> LeavesOf(object? value, string path) => value switch
    {
        null => [(path, "null")],
        IDictionary map => map.Keys.Cast<object>().SelectMany(key => LeavesOf(map[key], path).Prepend((path, $"{key}"))),
        IList list => list.Cast<object?>().SelectMany(item => LeavesOf(item, path)),
        ValueType or string => [(path, string.Create(CultureInfo.InvariantCulture, $"{value}"))],
        _ => value.GetType().GetProperties().SelectMany(property => LeavesOf(property.GetValue(value), $"{path}/{property.Name}"))
            .Prepend((path, value.GetType().Name)),
    };

    private static object ValueOf(Type type, Random random)
    {
        if (type.IsEnum)
            return Enum.ToObject(type, random.Next(Enum.GetValues(type).Length));
        if (type.IsArray || type.IsGenericType)
            return CollectionOf(type, random);
        if (type.IsAbstract)
            return ValueOf(type.Assembly.GetType($"{type.Namespace}.S{random.Next(1, 3)}")!, random);
        if (type.Namespace == nameof(System))
            return ScalarOf(type, random);
        var value = Activator.CreateInstance(type)!;
        foreach (var property in type.GetProperties())
            property.SetValue(value, ValueOf(property.PropertyType, random));
        return value;
    }

    private static object CollectionOf(Type type, Random random)
    {
        var item = type.GetElementType() ?? type.GenericTypeArguments[^1];
        var collection = type.IsArray ? Array.CreateInstance(item, 1) : Activator.CreateInstance(type)!;
        if (collection is Array array)
            array.SetValue(ValueOf(item, random), 0);
        else if (collection is IDictionary map)
            map.Add(ValueOf(type.GenericTypeArguments[0], random), ValueOf(item, random));
        else
            ((IList)collection).Add(ValueOf(item, random));
        return collection;
    }

    private static object ScalarOf(Type type, Random random) => Type.GetTypeCode(type) switch
    {
        TypeCode.Byte => (byte)random.Next(),
        TypeCode.Int16 => (short)random.Next(),
        TypeCode.Int32 => (int)random.NextInt64(),
        TypeCode.UInt32 => (uint)random.NextInt64(),
        TypeCode.Int64 => random.NextInt64(),
        TypeCode.Single => 1 + random.NextSingle(),
        TypeCode.Double => 1 + random.NextDouble(),
        TypeCode.Decimal => random.NextInt64() / 7m,
        TypeCode.Boolean => random.Next(2) == 0,
        TypeCode.String => $"text {random.Next()}",
        _ => (object)new Guid(random.Next(), 0, 0, new byte[8]),
    };
}
