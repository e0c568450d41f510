using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Actors.Cluster.Tests.Soak;

/// <summary>
/// Runs all features together under random faults, and upgrades the nodes from the last release on the way. See README.md here.
/// </summary>
internal sealed class SoakRun(Deployment machines, Prometheus prometheus, ChangingSite site, int seed, CancellationToken cancel)
{
    /// <summary>In a shorter run, there is no time for faults between the steps of the upgrade and the maintenance.</summary>
    private const int MinutesForMoreFaults = 15;

    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(5);
    private static readonly Report Report = new("run");

    private readonly Faults _faults = new(machines, seed);
    private readonly List<Load> _loads = [];

    private Maintenance Maintenance => field ??= new(machines, _faults, seed, cancel);

    /// <summary>True when all checks have passed.</summary>
    public static async Task<bool> RunAsync(int minutes, int seed)
    {
        if (!Environment.IsPrivilegedProcess || !Needs.OnPath("ip") || !Needs.OnPath("prometheus") || WallClock.Library is null)
        {
            await Console.Error.WriteLineAsync("the soak run needs root, and Debian's packages iproute2, prometheus and libfaketime");
            return false;
        }

        var released = await ReleasedCommit.BuildAsync(ReleasedCommit.Latest);
        var folder = Directory.CreateTempSubdirectory("actors-soak-").FullName;
        Report.WriteLine($"seed {seed}, {minutes} minutes; the logs are in {folder}");
        using var cancel = new CancellationTokenSource();
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Cancel);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Cancel);
        using var machines = new Deployment(folder);
        using var prometheus = new Prometheus(machines, folder);
        await using var site = await ChangingSite.StartAsync(machines.Network);

        var run = new SoakRun(machines, prometheus, site, seed, cancel.Token);
        var hasPassed = await PassesAsync(Report, run.DisturbAsync(released, minutes));
        if (cancel.IsCancellationRequested)
            return false;
        hasPassed &= await run.CheckAsync(load => load.FinishAsync());
        var areAlarmsExplained = await PassesAsync(Report, run.CheckAlarmsAsync(folder));

        // The restore erases the disks, which would show the cause of an earlier failure.
        hasPassed = hasPassed && await PassesAsync(Report, run.Maintenance.RestoreAsync())
            && await run.CheckAsync(load => load.CheckRestoredAsync()) && areAlarmsExplained;
        if (!hasPassed)
            await machines.KeepEvidenceAsync();
        Report.WriteLine(hasPassed ? "passed" : $"FAILED with seed {seed}; logs and data are in {folder}");
        return hasPassed;

        void Cancel(PosixSignalContext signal)
        {
            signal.Cancel = true;
            cancel.Cancel();
        }
    }

    private async Task DisturbAsync(NodeBuild released, int minutes)
    {
        await StartReleaseAsync(released);
        var clock = Stopwatch.StartNew();
        foreach (var node in machines.Nodes)
        {
            if (minutes >= MinutesForMoreFaults)
                await RoundAsync();
            _faults.Note(FaultKind.Start, node);
            Assert.Equal(0, await node.StopAsync());
            machines.InstallCurrent(node);
            await RecoverAsync();
        }

        await StartNewFeaturesAsync();
        await MaintainAsync(hasFaults: minutes >= MinutesForMoreFaults);
        while (clock.Elapsed.TotalMinutes < minutes)
            await RoundAsync();

        // So the last checks see only data that comes from the disks.
        _faults.Note(FaultKind.Kill, machines.Installed);
        Array.ForEach(machines.Installed, machine => machine.Kill());
        Array.ForEach(machines.Installed, machine => machine.Restart());
        await RecoverAsync();
    }

    private async Task StartReleaseAsync(NodeBuild released)
    {
        var nodes = machines.Nodes;
        _faults.Note(FaultKind.Start, nodes);
        foreach (var node in nodes)
            Deployment.Install(node, released, "released.conf");
        await machines.ReadyAsync().WaitAsync(cancel);
        _loads.Add(new KeysLoad("groups", "default", [nodes[0], nodes[2], nodes[4]], seed + 1));
        _loads.Add(new KeysLoad("groups", "chain", [nodes[1], nodes[3], nodes[5]], seed + 2));
        _loads.Add(new KeysLoad("groups", "leased", [nodes[2], nodes[4], nodes[5]], seed + 3));
        _loads.Add(new BroadcastLoad("news", nodes, isLogged: false));
        _loads.Add(new BroadcastLoad("ledger", nodes, isLogged: true));
        await RecoverAsync();
    }

    private async Task StartNewFeaturesAsync()
    {
        var nodes = machines.Nodes;
        _faults.Note(FaultKind.Start, [.. machines.Edges, .. machines.Shops]);
        foreach (var edge in machines.Edges)
            machines.InstallCurrent(edge);
        foreach (var shop in machines.Shops)
            Deployment.InstallShop(shop);
        await machines.ReadyAsync().WaitAsync(cancel);
        _loads.Add(new KeysLoad("keyspaces", "orders", [nodes[0], nodes[3], nodes[5]], seed + 4));
        _loads.Add(new KeysLoad("keyspaces", "articles", [nodes[0], nodes[1], nodes[3]], seed + 5));
        _loads.Add(new CartsLoad(machines.Shops));
        _loads.Add(await PagesLoad.StartAsync(machines, site));
        await RecoverAsync();
    }

    private async Task MaintainAsync(bool hasFaults)
    {
        Func<Task>[] steps =
        [
            () => Maintenance.ReplaceShopAsync("s2", "s4", isLost: false),
            () => Maintenance.ReplaceShopAsync("s3", "s5", isLost: true),
            Maintenance.LoseNodeAndEdgeAsync,
            () => Maintenance.BackUpAsync(_loads),
        ];
        foreach (var step in steps)
        {
            if (hasFaults)
                await RoundAsync();
            await step().WaitAsync(cancel);
            await RecoverAsync();
        }
    }

    private async Task RoundAsync()
    {
        await _faults.RoundAsync(cancel);
        await RecoverAsync();
        await Task.Delay(Calm, cancel);
    }

    /// <summary>Waits until all features work.</summary>
    private async Task RecoverAsync()
    {
        var clock = Stopwatch.StartNew();
        await machines.SuperviseShopsAsync(WorksAsync().WaitAsync(cancel));
        foreach (var fault in _faults.History)
            fault.Recovered ??= DateTime.UtcNow;
        Report.WriteLine($"all features work after {clock.Elapsed.TotalSeconds:f0} s");

        async Task WorksAsync()
        {
            await machines.ReadyAsync();
            await Task.WhenAll([.. _loads.Select(load => load.ProgressAsync()), prometheus.SeesAsync(machines.Installed.Length)]);
        }
    }

    private async Task<bool> CheckAsync(Func<Load, Task> check) =>
        !(await Task.WhenAll(_loads.Select(load => PassesAsync(load.Report, check(load))))).Contains(false);

    private async Task CheckAlarmsAsync(string folder)
    {
        Report.WriteLine($"faults: {_faults}");
        AlarmCauses.Check(await prometheus.AlarmsAsync(), _faults.History, Path.Combine(folder, "alarms.txt"), new Report("alarms"));
    }

    /// <summary>Reports a failure, so that the other checks still run.</summary>
    private static async Task<bool> PassesAsync(Report report, Task check)
    {
        try
        {
            await check;
            return true;
        }
        catch (Exception e)
        {
            report.WriteLine($"FAILED: {e}");
            return false;
        }
    }
}
