using System.Reflection;
using Actors.Hosting;
using Actors.Hosting.NamedTypes;
using Actors.Typed;
using Akka;
using Akka.Configuration;
using Akka.Hosting;

namespace Actors;

/// <summary>Finds the types with a <see cref="NameAttribute"/>, and declares them.</summary>
internal sealed class NamedAssemblies
{
    /// <summary>Replies need no record for these values. Akka.Remote has a serializer of its own for texts and whole numbers.</summary>
    private static readonly Type[] PlainValues =
    [
        typeof(bool), typeof(double), typeof(decimal), typeof(Guid), typeof(DateTime), typeof(DateTimeOffset), typeof(TimeSpan),
        typeof(string[]), typeof(Done),
    ];

    private static readonly string?[] Own = [typeof(NameAttribute).Assembly.GetName().Name, typeof(NamedCodec).Assembly.GetName().Name];

    private readonly HashSet<Assembly> _assemblies = [];

    /// <summary>All types of the assemblies.</summary>
    public IEnumerable<Type> Types => _assemblies.SelectMany(TypesOf);

    /// <summary>Adds an assembly, and those that it refers to, as far as they use this package or that of the contracts.</summary>
    public void Add(Assembly assembly)
    {
        if (!_assemblies.Add(assembly))
            return;
        foreach (var used in assembly.GetReferencedAssemblies().Where(name => !IsFramework(name)).Select(TryLoad).OfType<Assembly>())
        {
            if (used.GetReferencedAssemblies().Any(name => Own.Contains(name.Name)) && !Own.Contains(used.GetName().Name))
                Add(used);
        }
    }

    /// <summary>As <see cref="Add"/>. An application may have a name that is no assembly's.</summary>
    public void AddIfPresent(string name)
    {
        if (!string.IsNullOrWhiteSpace(name) && TryLoad(new AssemblyName { Name = name }) is { } assembly)
            Add(assembly);
    }

    /// <param name="writesPlainValues">False leaves them to Akka's JSON serializer. The node reads both forms.</param>
    /// <exception cref="ConfigurationException">A name is empty or used twice, or JSON cannot keep a type.</exception>
    public Declarations Declare(AkkaConfigurationBuilder akka, NamedTypeOptions options, bool writesPlainValues)
    {
        List<(string Name, Type Type)> named = [.. Types.Where(IsNamedValue).Select(NameOf)];
        Type[] bound = [.. named.Select(each => each.Type), .. writesPlainValues ? PlainValues : []];
        akka.WithDeclaredTypes([.. named, .. PlainValues.Select(type => (type.FullName!, type))], bound, options);
        return akka.Setups.OfType<Declarations>().Single();
    }

    // A union is sent and stored as its case.
    private static bool IsNamedValue(Type type) =>
        !type.IsInterface && type.IsDefined(typeof(NameAttribute), inherit: false) && !UnionType.Is(type);

    private static (string Name, Type Type) NameOf(Type type)
    {
        var name = type.GetCustomAttribute<NameAttribute>()!.Name;
        if (type.IsAbstract || type.ContainsGenericParameters)
            throw new ConfigurationException($"{type} has a [Name], but no instances: name the types of the values themselves");
        return string.IsNullOrWhiteSpace(name) ? throw new ConfigurationException($"{type} has an empty [Name]: write one") : (name, type);
    }

    private static bool IsFramework(AssemblyName name) => name.Name?.Split('.')[0] is "System" or "Microsoft";

    // An application may refer to an assembly that it never loads.
    private static Assembly? TryLoad(AssemblyName name)
    {
        try
        {
            return Assembly.Load(name);
        }
        catch (Exception e) when (e is IOException or BadImageFormatException)
        {
            return null;
        }
    }

    public static IEnumerable<Type> TypesOf(Assembly assembly)
    {
        try
        {
            return assembly.GetTypes();
        }
        catch (ReflectionTypeLoadException e)
        {
            return e.Types.OfType<Type>();
        }
    }
}
