using Actors.Backups;
using Actors.Benchmarks.Systems;
using Actors.Clustering;
using Actors.Hosting;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Benchmarks.Ageing;

/// <param name="Seconds">Each retention, and the time of a turnover.</param>
internal sealed record AgeingOrder(string Subject, int Turnovers, int Seconds) : ApplicationOrder
{
    private const int ItemsPerSecond = 1_000;

    /// <summary>The folder that the nodes share. Each has its own volume in <see cref="ApplicationOrder.Folder"/>.</summary>
    public string Backups { get; init; } = "";

    public Subject NewSubject() => Ageing.Subject.Create(Subject, ItemsPerSecond * Seconds, TimeSpan.FromSeconds(Seconds));
}

/// <summary>Turns one subject over on three nodes, and then saves, restores, splits and transfers its state.</summary>
internal sealed class AgeingApplication(ActorSystem system, AgeingOrder order, Subject subject, CancellationToken cancellation)
{
    public const string Command = "ageing-application";

    private const long Memory = 64 << 20;
    private const int CollectEvery = 3;

    private static readonly GroupId Shard = new($"{Subject.Part}.s1");

    private readonly IClusterAdmin _admin = system.GetClusterAdmin();

    public static async Task<AgeingResult> RunAsync(AgeingOrder order, CancellationToken cancellation)
    {
        var subject = order.NewSubject();
        using var host = await ApplicationRun.StartNodeAsync(order, Configure, cancellation, akka =>
        {
            subject.AddTo(akka);
            var probe = Props.Create<NodeProbe>(Path.Combine(order.Folder, $"n{order.Node}"));
            akka.WithActors((system, _) => system.ActorOf(probe, NodeProbe.Name));
        });
        var application = new AgeingApplication(host.Services.GetRequiredService<ActorSystem>(), order, subject, cancellation);
        AgeingResult? result = null;
        try
        {
            result = await application.AgeAsync().WaitAsync(cancellation);
            await application.SurviveAsync().WaitAsync(cancellation);
            return result;
        }
        catch (Exception e) when (e is BenchmarkException or OperationFailedException)
        {
            foreach (var replica in await application.ReplicasAsync())
                Report.Progress($"{order.Subject}: {replica.Group} on {replica.Node}: {replica.Role} {replica.Condition} {replica.Fault}");
            return result is null ? throw new BenchmarkException($"{order.Subject}: {e.Message}") : result with { Failure = e.Message };
        }

        void Configure(ReplicationOptions options)
        {
            options.Memory = Memory;
            options.Client = new ClientSettings { RequestTimeout = TimeSpan.FromMinutes(1) };
            options.Backup = new BackupSettings { To = order.Backups };
            subject.AddTo(options);
        }
    }

    private async Task<AgeingResult> AgeAsync()
    {
        await AwaitCompilerAsync();
        await Wait.ForAsync("no groups with three members at the newest level", [], WholeGroupsAsync, cancellation);
        await subject.StartAsync(system);
        if (!subject.ExpiresByTime)
            await subject.TurnOverAsync();
        var youngMicros = await YoungMicrosAsync();

        var turnovers = new List<Turnover>();
        var states = new List<long>();
        for (var number = 1; number <= order.Turnovers; number++)
        {
            var before = await AskAsync(collects: number % CollectEvery == 0);
            await subject.TurnOverAsync();
            turnovers.Add(Turnover.Between(before, await AskAsync(), subject.Live));
            if (number % (order.Turnovers / 10) == 0)
                states.Add(await StateBytesAsync());
        }

        // Items pile up for a moment when a node falls behind. So the least of a half's last three sizes counts.
        var state = new Trend(states.Take(states.Count / 2).TakeLast(3).Min(), states.TakeLast(3).Min());
        return new AgeingResult(order.Subject, subject.Live, youngMicros, turnovers, state);
    }

    // A node compiles the code of a failover after its start. That time must not count for the young operations.
    private async Task AwaitCompilerAsync()
    {
        const int FewMethods = 30;
        for (var compiled = 0L; ; await Task.Delay(TimeSpan.FromSeconds(1), cancellation))
        {
            var before = compiled;
            compiled = (await AskAsync()).Compiled;
            if (compiled - before < FewMethods)
                return;
        }
    }

    /// <summary>The processor time for an operation in one turnover. The median leaves out the bursts that compile code.</summary>
    private async Task<double> YoungMicrosAsync()
    {
        List<Usage> usages = [await AskAsync()];
        while (usages.Count <= subject.Bursts)
        {
            await subject.BurstAsync();
            usages.Add(await AskAsync());
        }

        var bursts = usages.Zip(usages.Skip(1), (before, after) => after.CpuMicros - before.CpuMicros);
        return Statistics.Median(bursts) * subject.Bursts / subject.Live;
    }

    private async Task<List<ReplicaStatus>> ReplicasAsync() =>
    [
        .. await _admin.StatusAsync(cancellation),
        .. subject.SystemGroup is { } group ? await _admin.StatusAsync(group, cancellation) : [],
    ];

    private async Task<List<ReplicaStatus>?> WholeGroupsAsync()
    {
        var replicas = await ReplicasAsync();
        var areWhole = replicas.All(replica => replica is { Members.Count: 3, Level: GroupLevel.Newest });
        var lacksShard = system.GetReplication().Keyspaces.Count > 0 && replicas.All(replica => replica.Group != Shard);
        return replicas.Count > 0 && areWhole && !lacksShard ? replicas : null;
    }

    private Task<Usage> AskAsync(bool collects = false) => NodeProbe.AskAsync(system, order.Ports, collects);

    private async Task<GroupId[]> GroupsAsync() => [.. (await ReplicasAsync()).Select(replica => replica.Group).Distinct()];

    /// <summary>The live rows of all groups, and the files of the backups.</summary>
    private async Task<long> StateBytesAsync()
    {
        await subject.DrainAsync();
        var checks = await Task.WhenAll((await GroupsAsync()).Select(group => _admin.VerifyAsync(group, cancellation)));
        if (Array.Find(checks, check => !check.Agree) is { } different)
            throw new BenchmarkException($"the replicas of {different.Replicas[0].Group} differ");
        return checks.Sum(check => check.Replicas.Max(replica => replica.Check?.Bytes ?? 0)) + NodeProbe.BytesIn(order.Backups);
    }

    /// <summary>The operations check their answers. So a turnover after each step shows that the state has survived it.</summary>
    private async Task SurviveAsync()
    {
        var groups = await GroupsAsync();
        if (subject.Saved is { } part)
            await RestoreAsync(part);
        foreach (var group in groups)
            await TransferAsync(group);
        await subject.TurnOverAsync();
        if (subject.Saved is { Scope: BackupScope.Keyspace })
        {
            await _admin.SplitAsync(Shard, cancellation);
            await subject.TurnOverAsync();
        }

        await subject.FinishAsync();
    }

    private async Task RestoreAsync(BackupSelection part)
    {
        const string Copy = "copy";
        var backups = _admin.Backups!;
        await subject.DrainAsync();
        var saved = await Wait.ForAsync("rows that should go by themselves have not gone", [], BackUpAtRestAsync, cancellation);
        await _admin.RestoreAsync(backups, new RestoreOptions { Selection = part, Backup = saved.Id, As = Copy }, null, cancellation);
        var copy = await _admin.BackupAsync(backups, new BackupOptions { Selection = part with { Name = Copy } }, null, cancellation);
        if (saved.Keys == 0 || copy.Keys != saved.Keys)
            throw new BenchmarkException($"a restore has {copy.Keys} keys, and its backup {saved.Keys}");

        // Other rows would go in the copy too, before they are counted.
        async Task<BackupSummary?> BackUpAtRestAsync()
        {
            var backup = await _admin.BackupAsync(backups, new BackupOptions { Selection = part }, null, cancellation);
            return backup.Keys > subject.RowsAtRest ? null : backup;
        }
    }

    /// <summary>A backup takes the primary's state. The call fails unless both have the same hash afterwards.</summary>
    private async Task TransferAsync(GroupId group)
    {
        var leader = await Wait.ForAsync(
            $"{group} has no leader", [], async () => ReplicaStatus.LeaderIn(await _admin.StatusAsync(group, cancellation)), cancellation);
        await _admin.ReplaceStateAsync(group, leader.Members.First(member => member != leader.Node), leader.Node, cancellation);
    }
}
