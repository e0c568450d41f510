using System.Diagnostics;
using System.Reflection;
using Actors.Benchmarks.Load;

namespace Actors.Benchmarks.Systems;

/// <summary>Processes of <c>tests/Benchmarks/Actors.Benchmarks.Servers</c> on loopback, each of which embeds a library.</summary>
internal sealed class EmbeddedSystem : ILoadable
{
    public const string ApplicationName = "application";
    public const string OtherApplicationName = "other-application";

    private const string Project = "Actors.Benchmarks.Servers";

    private static readonly string Built = typeof(EmbeddedSystem).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
        .Single(attribute => attribute.Key == "Servers").Value!;

    /// <summary>The peers get what helps our tool on few cores: a large young generation, and threads that do not spin.</summary>
    private static readonly string[] TunedRuntime = ["DOTNET_GCgen0size=4000000", "DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0"];

    private readonly string _folder;
    private readonly LoadTarget _writes;
    private readonly string _readMeaning;

    /// <param name="runtime">The arguments of <c>env</c>.</param>
    /// <param name="arguments">The arguments of a server, from its number and its folder.</param>
    private EmbeddedSystem(
        Site site, string version, LoadTarget writes, string readMeaning, int servers, IEnumerable<string> runtime,
        Func<int, string, string[]> arguments)
    {
        (Version, _writes, _readMeaning, _folder) = (version, writes, readMeaning, site.NewFolder(writes.Name));
        var program = writes.Name == OtherApplicationName ? NodeProgram.OfOtherBuild(Project) : Path.Combine(Built, $"{Project}.dll");
        Servers = [.. Enumerable.Range(0, servers).Select(i => new ServerProcess(
            $"{writes.Name}-{i + 1}", ["env", .. runtime, "dotnet", program, .. arguments(i, Path.Combine(_folder, $"n{i + 1}"))]))];
    }

    public string Version { get; }

    public IReadOnlyList<ServerProcess> Servers { get; }

    /// <summary>This library with its defaults and those of the runtime, whatever the variables of this process say.</summary>
    public static EmbeddedSystem Application(Site site, string name)
    {
        var nodes = Addresses(Site.FreePorts(Site.Servers));
        var unset = Environment.GetEnvironmentVariables().Keys.Cast<string>()
            .Where(variable => variable.Split('_')[0] is "DOTNET" or "COMPlus").Select(variable => $"--unset={variable}");
        var writes = new LoadTarget(
            name, ActorsLoadClient.Kind, [.. nodes.Select((node, i) => $"n{i + 1}={node}")], Synced: nodes.Length,
            "a write is synced by all three applications, which have the defaults of the library and of .NET");
        return new EmbeddedSystem(
            site, name == ApplicationName ? NodeProgram.Version : "another build", writes, "a read confirmed by a majority (barrier)",
            nodes.Length, unset, (i, folder) => ["application", folder, nodes[i], .. nodes]);
    }

    public static EmbeddedSystem DotNext(Site site)
    {
        var ports = Site.FreePorts(1 + Site.Servers);
        var members = Addresses(ports[1..]);
        var writes = new LoadTarget(
            "dotnext", DotNextLoadClient.Kind, Addresses(ports[..1]), Synced: 1,
            "a write is synced by the leader, and followers acknowledge it before they flush; the state is in memory");
        return new EmbeddedSystem(
            site, $"DotNext.Net.Cluster {VersionOf("DotNext.Net.Cluster.dll")}", writes, "a read confirmed by a majority", members.Length,
            TunedRuntime, (i, folder) => ["dotnext", folder, $"{ports[0]}", members[i], .. members]);
    }

    /// <summary>One server, because a primary of Garnet does not wait for replicas. They would only take processor time from it.</summary>
    public static EmbeddedSystem Garnet(Site site)
    {
        var ports = Site.FreePorts(1);
        var writes = new LoadTarget(
            "garnet", RedisLoadClient.Kind, Addresses(ports), Synced: 1, "a write is synced by the only server; the state is in memory");
        return new EmbeddedSystem(
            site, $"Garnet {VersionOf("Garnet.host.dll")}", writes, "GET at the only server", servers: 1, TunedRuntime, (_, folder) =>
            [
                "garnet", "--bind", Machine.Loopback.Address, "--port", $"{ports[0]}", "--checkpointdir", folder,
                "--aof", "--aof-commit-wait", "--index", "512m", "--no-obj", "--no-pubsub",
                "--device-type", "FileStream",      // it writes with O_SYNC, while RandomAccess never syncs
            ]);
    }

    public async Task StartAsync(CancellationToken cancellation)
    {
        foreach (var server in Servers)
            server.Start();
        await Task.WhenAll(Servers.Select(server => Wait.ForAsync(
            $"{server.Name} is not ready", Servers,
            () => Task.FromResult(server.Tail.Split(" | ").Contains("ready") ? server : null), cancellation)));
    }

    public Task<IReadOnlyList<LoadTarget>> TargetsAsync(Operation operation, CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<LoadTarget>>([operation == Operation.Write ? _writes : _writes with { Meaning = _readMeaning }]);

    public void Dispose()
    {
        foreach (var server in Servers)
            server.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static string[] Addresses(int[] ports) => [.. ports.Select(port => $"{Machine.Loopback.Address}:{port}")];

    private static string? VersionOf(string library) =>
        FileVersionInfo.GetVersionInfo(Path.Combine(Built, library)).ProductVersion?.Split('+')[0];
}
