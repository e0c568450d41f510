using System.Collections;
using System.Diagnostics;
using System.Reflection;
using Akka.Util.Internal;
using static Actors.Wire.AkkaInternals;

namespace Actors.Simulator;

/// <summary>Static fields are shared by all nodes and all seeds of a process.</summary>
internal static class StaticFields
{
    private const BindingFlags Static = BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly Dictionary<Assembly, FieldInfo[]> Counters = [];

    /// <summary>Akka's counters end up in names and messages, so each seed begins with the same values.</summary>
    public static void ResetAkka(int seed)
    {
        foreach (var assembly in AppDomain.CurrentDomain.GetAssemblies().Where(each => each.GetName().Name?.Split('.')[0] is "Akka"))
        {
            if (!Counters.TryGetValue(assembly, out var fields))
                Counters[assembly] = fields = [.. FieldsOf(assembly).Where(IsCounter)];
            foreach (var field in fields)
            {
                switch (ValueOf(field))
                {
                    case AtomicCounter counter: counter.GetAndSet(1); break;
                    case AtomicCounterLong counter: counter.GetAndSet(1); break;
                    case int or long: field.SetValue(obj: null, 1); break;
                }
            }
        }

        SimulatedRuns.Seed?.SetValue(obj: null, new Random(seed).Next(1 << 30));
    }

    /// <summary>EF Core keeps its services in a static cache. Their own caches remember the time of an earlier run.</summary>
    public static void ResetEntityFramework()
    {
        var type = Type.GetType("Microsoft.EntityFrameworkCore.Internal.ServiceProviderCache, Microsoft.EntityFrameworkCore");
        if (type?.GetProperty("Instance", Static)?.GetValue(obj: null) is not { } cache)
            return;
        var fields = type.GetFields(BindingFlags.Instance | BindingFlags.NonPublic);
        foreach (var providers in fields.Select(field => field.GetValue(cache)).OfType<IDictionary>())
            providers.Clear();
    }

    /// <summary>Akka's heartbeats carry the time since the first use of its clock. Call this within a run.</summary>
    public static void RestartAkkaClock() => (SimulatedRuns.Clock?.GetValue(obj: null) as Stopwatch)?.Restart();

    /// <summary>The values of the fields, and the sizes of collections, by the names of the fields.</summary>
    public static List<(string Name, object? Value)> Read(IEnumerable<Assembly> assemblies) =>
    [
        .. from field in assemblies.Distinct().SelectMany(FieldsOf)
           where !field.DeclaringType!.FullName!.Contains('<', StringComparison.Ordinal)
           let value = ValueOf(field)
           select ($"{field.DeclaringType}.{field.Name.TrimStart('<').Split('>')[0]}", SizeOf(value) ?? value),
    ];

    private static object? SizeOf(object? value) => (value as IEnumerable)?.GetType().GetProperty("Count")?.GetValue(value);

    private static bool IsCounter(FieldInfo field) =>
        field.FieldType == typeof(AtomicCounter) || field.FieldType == typeof(AtomicCounterLong)
        || (!field.IsInitOnly && Type.GetTypeCode(field.FieldType) is TypeCode.Int32 or TypeCode.Int64);

    private static object? ValueOf(FieldInfo field)
    {
        try
        {
            return field.GetValue(obj: null);
        }
        catch (Exception e) when (e is TypeInitializationException or TargetInvocationException)
        {
            return null;
        }
    }

    private static IEnumerable<FieldInfo> FieldsOf(Assembly assembly) => NamedAssemblies.TypesOf(assembly)
        .Where(type => !type.ContainsGenericParameters).SelectMany(type => type.GetFields(Static)).Where(field => !field.IsLiteral);
}
