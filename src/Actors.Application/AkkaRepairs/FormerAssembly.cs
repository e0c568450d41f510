using System.Reflection;
using Akka.Configuration;
using static Actors.Wire.AkkaInternals;

namespace Actors.Persistence;

/// <summary>Akka stores and sends some types with the name of their assembly. Stored data has ours with a former one.</summary>
internal static class FormerAssembly
{
    private const string Name = "Actors.Persistence";

    private static readonly Assembly Present = typeof(FormerAssembly).Assembly;

    /// <summary>Their names are a part of the wire format.</summary>
    private static readonly Type[] SentExceptions =
    [
        typeof(EntityFailedException), typeof(FailureReplyException), typeof(RequestMemoryFullException), typeof(InvalidRequestIdException),
    ];

    /// <summary>Lets this process read the former name, and send the exceptions under it.</summary>
    public static void Keep()
    {
        AppDomain.CurrentDomain.AssemblyResolve -= Resolve;
        AppDomain.CurrentDomain.AssemblyResolve += Resolve;
        if (TypeNames.Known?.GetValue(obj: null) is not IDictionary<Type, string> names)
            return;
        foreach (var type in SentExceptions)
            names[type] = $"{type.FullName}, {Name}";
    }

    /// <exception cref="ConfigurationException">A setting names a class in the former assembly.</exception>
    public static void RefuseIn(Config config)
    {
        var settings = PluginSettings.PathsOf(config, "class").Concat(PluginSettings.PathsOf(config, "lease-class"));
        List<string> lines =
        [
            .. from setting in settings
               let parts = config.GetString(setting, "").Split(',', StringSplitOptions.TrimEntries)
               where parts is [_, Name, ..]
               select $"{setting} = \"{parts[0]}, {Present.GetName().Name}\"",
        ];
        if (lines.Count > 0)
            throw new ConfigurationException($"the assembly {Name} no longer exists: write {string.Join(" and ", lines)}");
    }

    private static Assembly? Resolve(object? sender, ResolveEventArgs asked) => new AssemblyName(asked.Name).Name == Name ? Present : null;
}
