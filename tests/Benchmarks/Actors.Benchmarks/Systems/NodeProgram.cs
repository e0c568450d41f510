namespace Actors.Benchmarks.Systems;

/// <summary>The program <c>actors</c> and its example configurations, as they were built beside the benchmarks.</summary>
internal static class NodeProgram
{
    public static string Version { get; } = $"Actors {Report.VersionOf(typeof(Replication.IReplication))}";

    public static string Built { get; } = Path.Combine(AppContext.BaseDirectory, "Actors.Node.dll");

    /// <summary>Another version of the program, to measure beside this one.</summary>
    public static string OtherBuild => Environment.GetEnvironmentVariable("ACTORS_OTHER_BUILD")
        ?? throw new BenchmarkException("other-build needs the path of its Actors.Node.dll in the variable ACTORS_OTHER_BUILD");

    /// <summary>A program of the benchmarks in the checkout of <see cref="OtherBuild"/>, in the same configuration.</summary>
    public static string OfOtherBuild(string project)
    {
        var output = new FileInfo(OtherBuild).Directory!;
        var checkout = Path.GetFullPath("../../../../..", output.FullName);
        // Before version 0.2.0, the benchmarks were directly in tests.
        var benchmarks = File.Exists($"{checkout}/tests/Benchmarks/{project}/{project}.csproj") ? "tests/Benchmarks" : "tests";
        var path = $"{checkout}/{benchmarks}/{project}/bin/{output.Parent?.Name}/{output.Name}/{project}.dll";
        return File.Exists(path) ? path : throw new BenchmarkException($"{path} is missing: build the benchmarks of ACTORS_OTHER_BUILD");
    }

    public static string[] CommandLine(params string[] arguments) => ["dotnet", Built, .. arguments];

    public static string ConfigOf(string file) => Path.Combine(AppContext.BaseDirectory, "config", file);
}
