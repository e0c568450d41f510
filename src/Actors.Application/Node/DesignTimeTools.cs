using System.Reflection;
using Actors.Membership;
using Actors.Storage;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Hosting;

/// <summary>Tools that run an application's entry point only to inspect its host. They get an empty node in memory.</summary>
internal static class DesignTimeTools
{
    private const string EntityFramework = "Microsoft.EntityFrameworkCore.EF, Microsoft.EntityFrameworkCore";

    /// <summary>The entry assemblies of the OpenAPI generators of Microsoft, Swashbuckle and NSwag.</summary>
    private static readonly string[] Generators = ["GetDocument.Insider", "dotnet-swagger", "NSwag.AspNetCore.Launcher"];

    /// <summary>The tool that runs this process; usually null.</summary>
    public static string? Current => IsEntityFramework ? "dotnet ef" : GeneratorOf(Assembly.GetEntryAssembly()?.GetName().Name);

    private static bool IsEntityFramework => Type.GetType(EntityFramework)?.GetProperty("IsDesignTime")?.GetValue(null) is true;

    public static InMemoryNode NodeFor(string tool) =>
        new(new NodeStore(new InMemoryStore(), Incarnation.Draw(Random.Shared))) { Tool = tool };

    /// <summary>The tool that has built a host; usually null. Nothing may then reach a database or the outside world.</summary>
    public static string? Of(IServiceProvider services) => services.GetService<InMemoryNode>()?.Tool;

    private static string? GeneratorOf(string? entryAssembly) => Array.Find(Generators, name => name == entryAssembly);
}
