using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using Actors.Typed;
using Actors.Typed.RoundTrips;

namespace Actors.Contracts;

/// <summary>Finds the private fields and comparers that JSON would lose, where a type shows that without any value.</summary>
internal static class TypeLosses
{
    /// <summary>The first loss in a type of a state machine, and its fix. Usually null.</summary>
    public static string? FirstWithin(Type type, ValueShapes shapes)
    {
        var fields = shapes.Within(type).SelectMany(each => LostFieldsOf(each.Shape));
        return shapes.OpaqueWithin(type).Concat(fields).Concat(LostComparersWithin(type, shapes)).FirstOrDefault()?.Text;
    }

    /// <summary>Checks the messages and declared events of entities. Only a write shows whether this process uses another type.</summary>
    /// <exception cref="UnsupportedTypeException">Such a type gives a collection a comparer, and is read without it.</exception>
    public static void RequireComparersKept(IEnumerable<Contract> contracts, ActorsBuilder declared)
    {
        var entities = declared.Durable.Values.Select(entity => entity.Class);
        var used = entities.SelectMany(entity => entity.Messages.Append(entity.EventType)).OfType<Type>().Except([typeof(object)]).ToList();
        var strict = declared.Codec.Declared!.Types.Where(each => each.Options is { Strict: true, ReadOnly: false });
        foreach (var contract in contracts.IntersectBy(strict.Select(each => each.Type), each => each.Type))
        {
            var isWritten = used.Exists(each => UnionType.Holds(each, contract.Type));
            if (isWritten && contract.Shapes is { } shapes && LostComparersWithin(contract.Type, shapes).FirstOrDefault() is { } loss)
                throw new UnsupportedTypeException($"'{contract.Name}' cannot be written: {loss.Text}");
        }
    }

    private static IEnumerable<Finding> LostComparersWithin(Type type, ValueShapes shapes) =>
        from each in shapes.Within(type)
        where each.Shape.Restored.Any(member => member.Shape is { IsUnordered: true })
        from difference in DifferencesOfBlank(each.Shape, shapes)
        where difference.Kind is DifferenceKind.Comparer
        select difference.ToFinding(jsonDiffers: false);

    // An object without members has the values of its initializers.
    private static List<Difference> DifferencesOfBlank(ValueShape shape, ValueShapes shapes)
    {
        try
        {
            var blank = JsonSerializer.Deserialize("{}"u8, shape.Contract);
            var read = JsonSerializer.Deserialize(JsonSerializer.SerializeToUtf8Bytes(blank, shape.Contract), shape.Contract);
            return ValueComparison.Differences(blank, read, shape.Type, shapes);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return [];      // only a real value can show it
        }
    }

    /// <summary>The fields that a method changes, and that neither a reading fills nor a getter computes.</summary>
    private static IEnumerable<Finding> LostFieldsOf(ValueShape shape)
    {
        var hidden = Array.FindAll(shape.Unwritten, each => each.Namesake is null && !StateFields.IsOfPlatform(each.Field.DeclaringType!));
        if (hidden is [] || shape.Type.IsAbstract)
            return [];
        var walk = new CodeWalk(shape.Type);
        var changes = new FieldChanges(walk);
        var methods = walk.Classes.SelectMany(CodeWalk.MethodsOf).ToList();
        var reading = walk.From(methods.Where(method => IsCalledByJson(method, shape)), follows: _ => true);
        var used = reading.SelectMany(each => each.Instructions).Where(each => !IsFixedStart(each)).Select(each => each.Operand);
        var kept = used.OfType<FieldInfo>().Concat(changes.From(methods.Where(IsView))).ToList();
        var changed = changes.From(methods).ToList();
        return
            from each in hidden
            where changed.Exists(each.Field.HasSameMetadataDefinitionAs) && !kept.Exists(each.Field.HasSameMetadataDefinitionAs)
            select new Difference(DifferenceKind.UnwrittenField, each.Place).ToFinding(jsonDiffers: false);
    }

    // As in '_log = []' or '_next = 1'. The object may also go elsewhere, where the reading fills it.
    private static bool IsFixedStart(IlInstruction each) =>
        each is { Kind: "stfld", Inputs: [_, [{ Kind: "ldc" or "ldnull" or "ldstr" or "newobj", Inputs: [], Users.Count: 1 }]] };

    private static bool IsView(MethodBase method) =>
        method.Name.StartsWith("get_", StringComparison.Ordinal) || method.Name is nameof(ToString) or nameof(GetHashCode);

    private static bool IsCalledByJson(MethodBase method, ValueShape shape)
    {
        if (method.IsConstructor)
            return shape.Contract.ConstructorAttributeProvider is MemberInfo chosen && chosen.HasSameMetadataDefinitionAs(method);
        var accessors = shape.Restored.Select(member => member.Info).OfType<PropertyInfo>().SelectMany(each => each.GetAccessors(true));
        return method.Name.EndsWith(nameof(IJsonOnDeserialized.OnDeserialized), StringComparison.Ordinal)
            || accessors.Any(accessor => accessor.Name == method.Name);
    }
}
