namespace Actors.Benchmarks.Systems;

/// <summary>The program <c>actors</c> and its example configurations, as they were built beside the benchmarks.</summary>
internal static class NodeProgram
{
    public static string Version { get; } = $"Actors {Report.VersionOf(typeof(Replication.IReplication))}";

    public static string Built { get; } = Path.Combine(AppContext.BaseDirectory, "Actors.Node.dll");

    /// <summary>Another version of the program, to measure beside this one.</summary>
    public static string OtherBuild => Environment.GetEnvironmentVariable("ACTORS_OTHER_BUILD")
        ?? throw new BenchmarkException("other-build needs the path of its Actors.Node.dll in the variable ACTORS_OTHER_BUILD");

    public static string[] CommandLine(params string[] arguments) => ["dotnet", Built, .. arguments];

    public static string ConfigOf(string file) => Path.Combine(AppContext.BaseDirectory, "config", file);
}
