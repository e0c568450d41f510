using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks.Limping;

/// <summary>Delays the syncs of running servers. <c>slow-syncs.c</c> says how.</summary>
internal sealed class SlowDisks
{
    private readonly string _folder;

    public SlowDisks(string folder)
    {
        _folder = folder;
        var program = Path.Combine(folder, "slow-syncs");
        Tool.Compiler.Run("-O2", "-pthread", "-o", program, Path.Combine(AppContext.BaseDirectory, "Limping", "slow-syncs.c"));
        Site = new Site(folder, [.. All.Select(server => Machine.Loopback with { Launcher = [program, FileOf(server)] })]);
    }

    public static IEnumerable<int> All => Enumerable.Range(0, Site.Servers);

    public Site Site { get; }

    public void Delay(IEnumerable<int> servers, int milliseconds)
    {
        foreach (var server in servers)
            File.WriteAllBytes(FileOf(server), new byte[milliseconds]);
    }

    private string FileOf(int server) => Path.Combine(_folder, $"delay-{server}");
}
