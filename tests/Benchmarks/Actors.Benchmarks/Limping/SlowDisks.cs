using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks.Limping;

/// <summary>Delays the syncs of running servers. <c>slow-disks.c</c> says how.</summary>
internal sealed class SlowDisks
{
    private readonly string _folder;

    public SlowDisks(string folder)
    {
        _folder = folder;
        var program = Compile(folder);
        Site = new Site(folder, [.. All.Select(server => Machine.Loopback with { Launcher = [program, FileOf(server)] })]);
    }

    public static IEnumerable<int> All => Enumerable.Range(0, Site.Servers);

    public Site Site { get; }

    /// <returns>The path of the program.</returns>
    public static string Compile(string folder)
    {
        var program = Path.Combine(folder, "slow-disks");
        Tool.Compiler.Run("-O2", "-pthread", "-o", program, Path.Combine(AppContext.BaseDirectory, "Systems", "slow-disks.c"));
        return program;
    }

    public void Delay(IEnumerable<int> servers, int milliseconds)
    {
        foreach (var server in servers)
            File.WriteAllBytes(FileOf(server), new byte[milliseconds]);
    }

    private string FileOf(int server) => Path.Combine(_folder, $"delay-{server}");
}
