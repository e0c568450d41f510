using System.Diagnostics;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;

namespace Actors;

/// <summary>What the checks know of the methods of libraries, whose code they do not read.</summary>
internal static class LibraryCalls
{
    /// <summary>Other libraries name their clocks and ids as .NET does.</summary>
    private static readonly HashSet<string> Varying =
    [
        "get_Now", "get_UtcNow", "get_Today", "GetUtcNow", "GetLocalNow", "GetTimestamp", "GetCurrentInstant", "get_TickCount",
        "get_TickCount64", "NewGuid", "CreateVersion7", "NewUlid", "GenerateNewId", "GetRandomFileName", "get_ProcessId",
        "get_MachineName",
    ];

    private static readonly HashSet<string> Changing =
    [
        "Add", "AddFirst", "AddLast", "AddOrUpdate", "AddRange", "Clear", "Dequeue", "Enqueue", "ExceptWith", "Insert", "InsertRange",
        "IntersectWith", "Pop", "Push", "Remove", "RemoveAll", "RemoveAt", "RemoveFirst", "RemoveLast", "RemoveRange", "RemoveWhere",
        "Reverse", "Sort", "TryAdd", "TryDequeue", "TryPop", "TryRemove", "TryTake", "TryUpdate", "TryWrite", "UnionWith",
        "Publish", "SaveChanges", "Send", "Set", "SetString", "Tell",
    ];

    private static readonly HashSet<string> Selecting =
    [
        "ElementAt", "Find", "First", "FirstOrDefault", "GetValueOrDefault", "Last", "LastOrDefault", "Single", "SingleOrDefault", "Where",
    ];

    private static readonly string[] TelemetryNamespaces =
    [
        "System.Diagnostics.", "Microsoft.Extensions.Logging.", "Akka.Event.", "Serilog.", "NLog.", "log4net.", "Prometheus.",
        "OpenTelemetry.",
    ];

    /// <summary>True for a clock, a random number or a new id. A <see cref="Random"/> with a seed is none.</summary>
    public static bool Varies(MethodBase method)
    {
        var type = method.DeclaringType;
        if (type == typeof(Random))
            return method.Name is "get_Shared" || (method.IsConstructor && method.GetParameters() is []);
        if (type == typeof(Stopwatch))
            return method.Name is "GetTimestamp" || method.Name.StartsWith("get_Elapsed", StringComparison.Ordinal);
        if (type == typeof(HashCode))
            return method.Name is "Combine" or "ToHashCode";
        if (type == typeof(Enumerable))
            return method.Name is "Shuffle";
        return type == typeof(RandomNumberGenerator) || Varying.Contains(method.Name);
    }

    /// <summary>The hash code of a text differs between processes.</summary>
    public static bool HashesText(IlInstruction call)
    {
        if (call is not { Callee.Name: nameof(GetHashCode), Inputs: [var receivers, ..] })
            return false;
        return receivers.Select(ResultTypeOf).Contains(typeof(string));
    }

    /// <summary>The types whose <c>ToString</c> a call runs, as far as the code shows them. None if the text is only reported.</summary>
    public static IEnumerable<Type> FormattedBy(IlInstruction call) => call.Callee switch
    {
        MethodInfo { Name: "AppendFormatted" or "Join", IsGenericMethod: true } method when IsOfText(method) && !Reports(call, call) =>
            method.GetGenericArguments(),
        { Name: nameof(ToString), IsStatic: false } when !IsOnlyReported(call) => call.Inputs[0].Select(ResultTypeOf).OfType<Type>(),
        { Name: "Format" } method when IsOfText(method) && !IsOnlyReported(call) =>
            call.Inputs.SelectMany(makers => makers).Select(ResultTypeOf).OfType<Type>(),
        _ => [],
    };

    /// <summary>The <c>out</c> variable into which a call puts an object of its receiver. Usually null.</summary>
    public static IlInstruction? ItemVariableOf(IlInstruction call)
    {
        if (call is not { Callee.Name: "TryGetValue" or "TryPeek", Inputs: [_, .., [{ Kind: "ldloca" } variable]] })
            return null;
        var givesObject = call.Callee!.GetParameters()[^1].ParameterType.GetElementType() is { IsValueType: false };
        return givesObject && call.Callee.DeclaringType!.Namespace?.StartsWith("System.Collections", StringComparison.Ordinal) is true
            ? variable
            : null;
    }

    /// <summary>True when the result is an object in the collection that the method gets first, or leads to those.</summary>
    public static bool GivesItem(MethodInfo method) =>
        method.Name is "GetEnumerator" || (Selecting.Contains(method.Name) && !method.ReturnType.IsValueType);

    /// <summary>True for the conversions of a <c>double</c> or <c>float</c> to a <c>decimal</c>, which .NET 11 has changed.</summary>
    public static bool IsDecimalCast(MethodBase method)
    {
        var converts = method.DeclaringType == typeof(decimal) || (method.DeclaringType == typeof(Convert) && method.Name is "ToDecimal");
        return converts && method.GetParameters() is [{ ParameterType: var from }] && (from == typeof(double) || from == typeof(float));
    }

    /// <summary>True when it changes its receiver, or has it do outside work.</summary>
    public static bool Changes(MethodBase method)
    {
        var type = method.DeclaringType!;
        if (type == typeof(Interlocked) || type == typeof(Volatile) || type == typeof(Random))
            return method.Name is not "Read";
        var isExtension = method.IsDefined(typeof(ExtensionAttribute), inherit: false);
        if (method is not MethodInfo { ReturnType: var result } || (method.IsStatic && !isExtension) || IsTelemetry(method))
            return false;

        // A text, an immutable collection and LINQ return the changed copy.
        var isCopy = result == type || type.Namespace is "System.Linq" or "System.Collections.Immutable";
        return !isCopy && (Changing.Contains(method.Name) || method.Name.StartsWith("set_", StringComparison.Ordinal) || HasTask(result));
    }

    /// <summary>True for a task, and for what holds or awaits one.</summary>
    public static bool HasTask(Type? type)
    {
        if (type is null)
            return false;
        var isTask = type.IsAssignableTo(typeof(Task)) || type.Name.StartsWith(nameof(ValueTask), StringComparison.Ordinal);
        var isAwaitable = type.Name.Contains("TaskAwaitable", StringComparison.Ordinal);
        return isTask || isAwaitable || HasTask(type.GetElementType()) || type.GenericTypeArguments.Any(HasTask);
    }

    /// <summary>True when the result of an instruction goes only into logs, metrics, traces and thrown exceptions.</summary>
    public static bool IsOnlyReported(IlInstruction value) => value.Users.Count > 0 && value.Users.TrueForAll(user => Reports(user, value));

    private static bool IsOfText(MethodBase method) =>
        method.DeclaringType == typeof(string) || method.DeclaringType!.Name.EndsWith("StringHandler", StringComparison.Ordinal);

    private static Type? ResultTypeOf(IlInstruction maker) => maker.Operand switch
    {
        ConstructorInfo constructor => constructor.DeclaringType,
        MethodInfo method => method.ReturnType,
        FieldInfo field => field.FieldType,
        _ => maker.Operand as Type,
    };

    private static bool IsTelemetry(MethodBase method)
    {
        var type = method.DeclaringType!;
        var isOfLibrary = Array.Exists(TelemetryNamespaces, name => $"{type.Namespace}.".StartsWith(name, StringComparison.Ordinal));
        var isGenerated = method.IsDefined(typeof(Microsoft.Extensions.Logging.LoggerMessageAttribute), inherit: false);
        return (isOfLibrary && type != typeof(Stopwatch)) || isGenerated || type == typeof(Console);
    }

    private static bool Reports(IlInstruction user, IlInstruction value)
    {
        if (user.Kind is "throw" || (user.Callee is { } callee && IsTelemetry(callee)))
            return true;
        if (user.Kind is "stelem")      // the arguments of a log's message
            return user.Inputs[0] is [{ Kind: "newarr" } array] && (array == value || IsOnlyReported(array));
        if (user.Callee?.DeclaringType == typeof(DefaultInterpolatedStringHandler) && user.Callee.Name is "AppendFormatted")
            return user.Later().FirstOrDefault(each => each.Callee?.Name is "ToStringAndClear") is { } text && IsOnlyReported(text);
        return IsOnlyReported(user);
    }
}
