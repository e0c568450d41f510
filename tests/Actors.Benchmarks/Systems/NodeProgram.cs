namespace Actors.Benchmarks.Systems;

/// <summary>The program <c>actors</c> and its example configurations, as they were built beside the benchmarks.</summary>
internal static class NodeProgram
{
    public static string Version { get; } = $"Actors {Report.VersionOf(typeof(Replication.IReplication))}";

    public static string[] CommandLine(params string[] arguments) => ["dotnet", Path.Combine(AppContext.BaseDirectory, "Actors.Node.dll"), .. arguments];

    public static string ConfigOf(string file) => Path.Combine(AppContext.BaseDirectory, "config", file);
}
