using System.Text.Json;

namespace Actors.Cluster.Tests.Soak;

/// <summary>The work of an operator: new machines, backups and a restore.</summary>
internal sealed class Maintenance(Deployment machines, Faults faults, int seed, CancellationToken cancel)
{
    /// <summary>Longer than <c>balance.replace-after</c>, so that shards move meanwhile.</summary>
    private static readonly TimeSpan Delivery = TimeSpan.FromSeconds(30);
    private static readonly Report Report = new("operator");

    private readonly Random _random = new(seed);

    /// <summary>A shop with another name and address takes over from one that still runs, or from one that is lost.</summary>
    public async Task ReplaceShopAsync(string name, string successor, bool isLost)
    {
        var (old, next, asked) = (machines[name], machines[successor], machines.Shops[0]);
        faults.Note(isLost ? FaultKind.Loss : FaultKind.Start, old, next);
        if (isLost)
            old.Erase();
        Deployment.InstallShop(next);
        await next.ReadyAsync();
        machines.Shops[Array.IndexOf(machines.Shops, old)] = next;
        await PostAsync(asked, "decommissions", new { nodes = new[] { name }, dead = isLost });
        await Patiently.WatchAsync(asked.Http, $"{asked.Api}/v1/decommissions/{old}", answer => answer.Member("done") == "True");
        if (!isLost)
            Assert.Equal(0, await old.StopAsync());
        old.Erase();
    }

    /// <summary>The new machines keep the names, because the list of nodes and the broadcast groups are fixed.</summary>
    public async Task LoseNodeAndEdgeAsync()
    {
        Machine[] lost = [.. _random.GetItems(machines.Nodes, 1), .. _random.GetItems(machines.Edges, 1)];
        faults.Note(FaultKind.Loss, lost);
        Array.ForEach(lost, machine => machine.Erase());
        await Task.Delay(Delivery, cancel);
        Array.ForEach(lost, machine => machines.InstallCurrent(machine));
    }

    /// <summary>Backs up both clusters.</summary>
    public async Task BackUpAsync(List<Load> loads)
    {
        await faults.CorrectClocksAsync();      // a restore refuses a backup from the future
        loads.ForEach(load => load.BackupBegins());
        await Task.WhenAll(BackUpAsync(machines.Nodes[0]), BackUpAsync(machines.Shops[0]));
        loads.ForEach(load => load.BackupHasEnded());
    }

    /// <summary>Erases all machines, and begins both clusters from their backups.</summary>
    public async Task RestoreAsync()
    {
        await faults.CorrectClocksAsync();
        Array.ForEach(faults.Note(FaultKind.Loss, machines.Installed).Machines, machine => machine.Erase());
        foreach (var machine in machines.Nodes.Concat(machines.Edges))
            machines.InstallCurrent(machine, "actors.restore-from = soak-backups");
        await machines.ReadyAsync().WaitAsync(cancel);
        foreach (var shop in machines.Shops)
            Deployment.InstallShop(shop, $"restore-from = shop-backups, initial-nodes = [{string.Join<Machine>(", ", machines.Shops)}]");
        await machines.SuperviseShopsAsync(machines.ReadyAsync().WaitAsync(cancel));
    }

    // A backup may fail while ranges move. A schedule tries again too.
    private static Task BackUpAsync(Machine at) => Patiently.UntilAsync($"{at} makes a backup", async () =>
    {
        var id = (await PostAsync(at, "backups/runs", new { kind = "backup", scope = "all" })).Member("id");
        var run = await Patiently.WatchAsync(at.Http, $"{at.Api}/v1/backups/runs/{id}", answer => answer.Member("state") != "running");
        Report.WriteLine($"the backup at {at}: {run.Body}");
        return run.Member("state") == "done";
    });

    private static Task<Answer> PostAsync(Machine at, string route, object body) =>
        Patiently.AskAsync(at.Http, HttpMethod.Post, $"{at.Api}/v1/{route}", JsonSerializer.Serialize(body));
}
