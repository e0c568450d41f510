using System.Collections;
using System.Reflection;
using System.Text.Json.Serialization.Metadata;

namespace Actors.Typed;

/// <summary>Knows the values that the members of one type get when their JSON lacks them.</summary>
internal sealed class MemberDefaults
{
    private readonly Lazy<object?> _blank;

    private MemberDefaults(JsonTypeInfo contract) => _blank = new Lazy<object?>(() => BlankOf(contract));

    /// <summary>Changes a contract, so that a member at its default value is written only if <paramref name="writes"/> says so.</summary>
    public static void Filter(JsonTypeInfo contract, Func<JsonPropertyInfo, bool> writes)
    {
        var defaults = new MemberDefaults(contract);
        foreach (var member in contract.Properties.Where(member => member is { Get: not null, IsExtensionData: false }))
        {
            var isDefault = new Lazy<Func<object?, bool>>(() => defaults.TestFor(member));
            var ownCondition = member.ShouldSerialize;
            member.ShouldSerialize = (owner, value) =>
            {
                if (ownCondition?.Invoke(owner, value) is false)
                    return false;
                return !isDefault.Value(value) || writes(member);
            };
        }
    }

    /// <summary>An instance with the values of its initializers. Null when the constructor refuses the default arguments.</summary>
    private static object? BlankOf(JsonTypeInfo contract)
    {
        try
        {
            if (contract.CreateObject is { } create)
                return create();
            var constructor = contract.ConstructorAttributeProvider as ConstructorInfo;
            return constructor?.Invoke([.. constructor.GetParameters().Select(each => each.HasDefaultValue ? Type.Missing : null)]);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null;
        }
    }

    private static bool IsEmptyCollection(object? value) => value is IEnumerable items and not string && !items.Cast<object>().Any();

    private Func<object?, bool> TestFor(JsonPropertyInfo member)
    {
        try
        {
            var expected = _blank.Value is { } blank ? member.Get!(blank) : member.AssociatedParameter?.DefaultValue;
            return IsEmptyCollection(expected) ? IsEmptyCollection : value => Equals(value, expected);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return _ => false;      // a computed member needs the others
        }
    }
}
