using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Actors.Typed;

/// <summary>Takes values out of the unions of C#, and puts them back. A boxed union matches none of its cases, nor they it.</summary>
/// <remarks>A union with a <c>[JsonConverter]</c> counts as an ordinary type.</remarks>
internal static class UnionType
{
    private static readonly DefaultJsonTypeInfoResolver Reflection = new();
    private static readonly ConcurrentDictionary<Type, JsonTypeInfo?> Contracts = [];

    public static bool Is(Type type) => ContractOf(type) is not null;

    /// <summary>The cases of a union, and of the unions among them. Any other type is its own only case.</summary>
    public static Type[] CasesOf(Type type) => [.. PathsToCases(type, outer: []).Select(path => path[^1])];

    /// <summary>True when a value of <paramref name="actual"/> is a <paramref name="declared"/>, or one of its cases.</summary>
    public static bool Holds(Type declared, Type actual) => Array.Exists(CasesOf(declared), actual.IsAssignableTo);

    /// <summary>The value in a union, or null for an empty one. Any other value stays as it is.</summary>
    public static object? Unwrap(object? value)
    {
        while (value is not null && ContractOf(value.GetType()) is { } union)
            value = union.UnionDeconstructor!(value).Item2;
        return value;
    }

    /// <summary>As <see cref="Unwrap"/>, where null is no value.</summary>
    /// <exception cref="ArgumentException">It is null, or an empty union.</exception>
    public static object UnwrapRequired(object value, [CallerArgumentExpression(nameof(value))] string parameter = "")
    {
        ArgumentNullException.ThrowIfNull(value, parameter);
        return Unwrap(value) ?? throw new ArgumentException($"the {value.GetType().Name} is empty: give it one of its cases", parameter);
    }

    /// <summary>Casts a value, or puts it into the union <typeparamref name="T"/>.</summary>
    /// <exception cref="InvalidCastException">It is neither that type nor one of its cases.</exception>
    public static T Wrap<T>(object value) => TryWrap<T>(value, out var wrapped) ? wrapped : (T)value;

    public static bool TryWrap<T>(object? value, [MaybeNullWhen(false)] out T wrapped)
    {
        if ((value is T ? value : Cases<T>.Wrap(value)) is T result)
        {
            wrapped = result;
            return true;
        }

        wrapped = default;
        return false;
    }

    private static Type NotNullable(Type type) => Nullable.GetUnderlyingType(type) ?? type;

    // JSON knows each form of a union, also one that a class makes by hand.
    private static JsonTypeInfo? ContractOf(Type type) => Contracts.GetOrAdd(type, static type =>
    {
        type = NotNullable(type);
        if (type.ContainsGenericParameters || !type.IsDefined(typeof(UnionAttribute), inherit: true))
            return null;
        var contract = Reflection.GetTypeInfo(type, JsonSerializerOptions.Default);
        return contract.Kind is JsonTypeInfoKind.Union ? contract : null;
    });

    /// <summary>Each path has the unions around a case, and then the case.</summary>
    private static IEnumerable<Type[]> PathsToCases(Type type, Type[] outer)
    {
        if (outer.Contains(type))
            return [];
        Type[] path = [.. outer, type];
        return ContractOf(type) is { } union ? union.UnionCases.SelectMany(each => PathsToCases(each.CaseType, path)) : [path];
    }

    private static class Cases<T>
    {
        private static readonly Type[][] Paths = [.. PathsToCases(typeof(T), outer: [])];

        /// <summary>Null when no case fits.</summary>
        public static object? Wrap(object? value)
        {
            foreach (var path in Paths)
            {
                if (!path[^1].IsInstanceOfType(value))
                    continue;
                for (var inner = path.Length - 1; inner > 0; inner--)
                    value = ContractOf(path[inner - 1])!.UnionConstructor!(path[inner], value);
                return value;
            }

            return null;
        }
    }
}
