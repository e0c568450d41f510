using System.Reflection;
using System.Runtime.Loader;
using Actors.Contracts;
using Actors.Hosting;
using Actors.Hosting.NamedTypes;
using Actors.Typed;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Actors.Persistence.Tests.Application.Contracts;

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

    public static Assembly Of(string source, OptimizationLevel level = OptimizationLevel.Debug)
    {
        var options = new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, optimizationLevel: level);
        var tree = CSharpSyntaxTree.ParseText(Usings + source);
        var compilation = CSharpCompilation.Create($"Release{Guid.NewGuid():N}", [tree], References, options);
        using var image = new MemoryStream();
        var result = compilation.Emit(image);
        Assert.True(result.Success, string.Join('\n', result.Diagnostics.Where(each => each.Severity is DiagnosticSeverity.Error)));
        image.Position = 0;
        return AssemblyLoadContext.Default.LoadFromStream(image);
    }

    /// <summary>The contract of a value, or all those of a state machine.</summary>
    public static List<Contract> ContractsOf(Type type) => type.IsAssignableTo(typeof(IEmitsEffects))
        ? [.. MachineContracts.Of("main", (IEmitsEffects)Activator.CreateInstance(type)!)]
        : [new Contract("paid", type, Json.Shapes, new ChangeSite(type, "paid"))];

    /// <summary>Why the last release is refused after the others have served; null when it starts.</summary>
    public static string? RefusalOf(params Type[] releases) =>
        Contract.WhyMisread(ContractsOf(releases[^1]), releases[..^1].SelectMany(ContractsOf).Select(each => each.KeptFor("shop")));
}
