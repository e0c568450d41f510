namespace Actors.Cluster.Tests.Soak;

/// <summary>The machines of the run: a cluster of six nodes and four edges, and a cluster of three <see cref="ShopProgram"/>s.</summary>
internal sealed class Deployment : IDisposable
{
    public static readonly string[] ShopNames = ["s1", "s2", "s3", "s4", "s5"];
    public static readonly string[][] Regions =
        [["n1", "n2", "n3", "e1", "e2", "s1", "s2", "s4"], ["n4", "n5", "n6", "e3", "e4", "s3", "s5"]];

    private static readonly string[] Names = ["n1", "n2", "n3", "n4", "n5", "n6", "e1", "e2", "e3", "e4", .. ShopNames];
    private static readonly Report Report = new("machines");

    private readonly Machine[] _machines;

    public Deployment(string folder) => _machines = [.. Names.Select(name => new Machine(name, Network, folder))];

    public Network Network { get; } = Network.Create(Network.OfThisProcess, Names.Length);
    public IReadOnlyList<Machine> All => _machines;
    public Machine[] Nodes => _machines[..6];
    public Machine[] Edges => _machines[6..10];
    public Machine[] Installed => [.. All.Where(machine => machine.IsInstalled)];

    /// <summary>The three that serve. A successor is written into this array.</summary>
    public Machine[] Shops => field ??= _machines[10..13];

    public Machine this[string name] => _machines[NumberOf(name) - 1];

    /// <summary>The last part of a machine's address.</summary>
    public static int NumberOf(string name) => Array.IndexOf(Names, name) + 1;

    /// <summary>Starts <c>actors node</c> with a file of this folder.</summary>
    public static void Install(Machine machine, NodeBuild build, string settings, string more = "")
    {
        var config = machine.DataFolder + ".conf";
        File.WriteAllText(config, $"""
            include "{Path.Combine(SourceTree.Root, "tests", "Actors.Cluster.Tests", "Soak", settings)}"
            actors.node = {machine}
            actors.data-directory = "{machine.DataFolder}"
            actors.http.host = "{Network.Address(machine.Number)}"
            actors.http.port = {Machine.HttpPort}
            {more}
            """);
        machine.Install([.. build.CommandLine, "node", "--supervised", "--config", config]);
    }

    public static void InstallShop(Machine shop, string settings = "initial-nodes = [s1, s2, s3]") =>
        shop.Install([.. Program.CommandLine, "shop", shop.Name, shop.DataFolder, settings]);

    /// <summary>Starts the present version on a node or an edge.</summary>
    public void InstallCurrent(Machine machine, string more = "") =>
        Install(machine, NodeBuild.Current, Edges.Contains(machine) ? "edge.conf" : "current.conf", more);

    /// <summary>Waits until each process is a member of its groups.</summary>
    public async Task ReadyAsync()
    {
        // During the upgrade, new groups wait for members that still run the release. The health check would wait for these groups.
        var isUpgraded = Edges[0].IsInstalled;
        foreach (var machine in Installed)
        {
            await (isUpgraded
                ? machine.ReadyAsync()
                : Patiently.UntilAsync($"{machine} sees whole groups", async () => await machine.Http.StatusAsync() is { } status && status.Groups.Count(IsWholeSinceRelease) == 3));
        }
    }

    /// <summary>Akka's split brain resolver ends a shop that was away for long. This method starts it again, as a service manager does.</summary>
    public async Task SuperviseShopsAsync(Task until)
    {
        for (; !until.IsCompleted; await until.EndsWithinAsync(TimeSpan.FromMilliseconds(500)))
        {
            foreach (var shop in Shops.Where(shop => shop.IsInstalled && !shop.IsRunning))
            {
                Report.WriteLine($"{shop} has ended, and starts again");
                shop.Restart();
            }
        }

        await until;
    }

    /// <summary>Saves each machine's status and data beside its log, and ends the processes.</summary>
    public async Task KeepEvidenceAsync()
    {
        await Task.WhenAll(Installed.Select(async machine => await File.WriteAllTextAsync(
            machine.DataFolder + ".status", (await machine.Http.SendAsync(HttpMethod.Get, $"{machine.Api}/v1/status")).Body)));
        Array.ForEach(Installed, machine => machine.Kill());
        Array.ForEach(Installed, machine => machine.Disk.MoveBack());
    }

    public void Dispose()
    {
        foreach (var machine in All)
            machine.Dispose();
        Network.Dispose();
    }

    private static bool IsWholeSinceRelease(GroupStatus group) => (group.Name, group.Members.Count) is ("default", 6) or ("chain", 4) or ("leased", 3) && group.IsWhole(group.Members.Count);
}
