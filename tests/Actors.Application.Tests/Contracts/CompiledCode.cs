using System.Reflection;
using System.Runtime.Loader;
using Actors.Backups;
using Actors.Contracts;
using Actors.Hosting;
using Actors.Hosting.NamedTypes;
using Actors.Typed;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Actors.Application.Tests.Contracts;

/// <summary>Compiles one release of a program, so that two releases can have the same names.</summary>
internal static class CompiledCode
{
    private const string Usings = """
        using System; using System.Collections.Generic; using System.Linq; using System.Text.Json; using System.Threading.Tasks;
        using System.Text.Json.Serialization; using Actors; using Actors.Typed; using Microsoft.Extensions.DependencyInjection;
        """;

    private static readonly MetadataReference[] References =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(file => Path.GetFileName(file).Split('.') is ["System" or "Actors" or "Akka" or "Microsoft", ..])
            .Select(file => MetadataReference.CreateFromFile(file)),
    ];

    public static LosslessJson Json { get; } = NamedJson.Create(new NamedTypeOptions());

    public static Assembly Of(string source, OptimizationLevel level = OptimizationLevel.Debug, bool runtimeAsync = false)
    {
        using var image = new MemoryStream();
        var result = CompilationOf(source, level, runtimeAsync).Emit(image);
        Assert.True(result.Success, string.Join('\n', result.Diagnostics.Where(each => each.Severity is DiagnosticSeverity.Error)));
        image.Position = 0;
        return AssemblyLoadContext.Default.LoadFromStream(image);
    }

    /// <summary>The warnings and errors of the compiler.</summary>
    public static IEnumerable<string> ProblemsOf(string source) =>
        from each in CompilationOf(source, OptimizationLevel.Debug, runtimeAsync: false).GetDiagnostics()
        where each.Severity >= DiagnosticSeverity.Warning
        select each.ToString();

    /// <summary>The method <c>Program.Declare</c> of a release.</summary>
    public static Action<ActorsBuilder> DeclarationIn(Assembly release) =>
        release.GetType("Program")!.GetMethod("Declare")!.CreateDelegate<Action<ActorsBuilder>>();

    /// <summary>The contract of a value, or all those of a state machine.</summary>
    public static List<Contract> ContractsOf(Type type) => type.IsAssignableTo(typeof(IEmitsEffects))
        ? [.. MachineContracts.Of("main", (IEmitsEffects)Activator.CreateInstance(type)!)]
        : [new Contract("paid", type, Json.Shapes, new ChangeSite(type, "paid"))];

    /// <summary>Why the last release is refused after the others have served; null when it starts.</summary>
    /// <param name="hasOnlySchemas">True keeps what 0.5.0 has recorded.</param>
    public static string? RefusalOf(Type[] releases, bool hasOnlySchemas = false)
    {
        var contracts = releases[..^1].SelectMany(ContractsOf);
        var rows = hasOnlySchemas
            ? contracts.Select(each => each.KeptFor("shop"))
            : contracts.SelectMany(each => each.RowsFor("shop")).Concat(releases[..^1].SelectMany(each => NamesOf(each).KeptFor("shop")));
        List<KeptContract> kept = [.. rows.Distinct()];
        return Contract.WhyMisread(ContractsOf(releases[^1]), kept) ?? NamesOf(releases[^1]).WhyOrphaned(kept);
    }

    /// <summary>The names of a program with these declarations, and with the type as its group if that is a state machine.</summary>
    public static NameSet NamesOf(Type type, Action<ActorsBuilder>? declare = null)
    {
        var declared = new ActorsBuilder(isNewApplication: true);
        declare?.Invoke(declared);
        var isMachine = type.IsAssignableTo(typeof(IEmitsEffects));
        return DeclaredNames.Of(declared, isMachine ? [("main", (IEmitsEffects)Activator.CreateInstance(type)!)] : [], program: "");
    }

    private static CSharpCompilation CompilationOf(string source, OptimizationLevel level, bool runtimeAsync)
    {
        var options = new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, optimizationLevel: level);
        var language = CSharpParseOptions.Default.WithFeatures([new("runtime-async", runtimeAsync ? "on" : "off")]);
        var tree = CSharpSyntaxTree.ParseText(Usings + source, language);
        return CSharpCompilation.Create($"Release{Guid.NewGuid():N}", [tree], References, options);
    }
}
