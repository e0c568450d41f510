using System.Globalization;
using Actors.Benchmarks.Load;
using StackExchange.Redis;

namespace Actors.Benchmarks.Systems;

/// <summary>A primary of Redis or Valkey with two replicas; each syncs its append-only file before it answers.</summary>
/// <remarks>
/// Replication is asynchronous. Without WAIT, a write is acknowledged when the primary has synced it. With WAIT 2, it is acknowledged when both replicas have
/// received it, synced or not. No replica takes over when the primary fails.
/// </remarks>
internal sealed class RedisTrio : ILoadable
{
    private readonly string _folder;
    private readonly string _primary;
    private readonly string _name;
    private readonly bool _syncsAll;

    /// <param name="syncsAll">True when the client waits until both replicas have synced a write. Redis 7.0 cannot do that.</param>
    public RedisTrio(Site site, string name, Tool server, bool syncsAll = false)
    {
        (_name, _syncsAll) = (name, syncsAll);
        Version = $"{(server == Tool.Valkey ? "Valkey" : "Redis")} {server.Version()}";
        _folder = site.NewFolder(name);
        var ports = Site.FreePorts(Site.Servers);
        _primary = $"{site.Machines[0].Address}:{ports[0]}";
        Servers = [.. site.Machines.Select((machine, i) => new ServerProcess($"{name}-{i + 1}", machine.CommandLine(
        [
            server.Path,
            "--bind", machine.Address,
            "--port", ports[i].ToString(CultureInfo.InvariantCulture),
            "--dir", Directory.CreateDirectory(Path.Combine(_folder, $"r{i + 1}")).FullName,
            "--appendonly", "yes",
            "--appendfsync", "always",
            "--save", "", // no snapshots beside the append-only file
            "--repl-diskless-sync-delay", "0", // replicas join at once
            .. i == 0 ? Array.Empty<string>() : ["--replicaof", $"{site.Machines[0].Address} {ports[0]}"],
        ])))];
    }

    public string Version { get; }

    public IReadOnlyList<ServerProcess> Servers { get; }

    public async Task StartAsync(CancellationToken cancellation)
    {
        foreach (var server in Servers)
            server.Start();
        await Wait.ForAsync($"{_name}: the replicas did not join the primary", Servers, async () =>
        {
            await using var connection = await ConnectionMultiplexer.ConnectAsync(_primary);
            var database = connection.GetDatabase();
            await database.StringSetAsync("ready", "?");
            var replicas = await database.ExecuteAsync("WAIT", Site.Servers - 1, 1000);
            return (int)replicas == Site.Servers - 1 ? replicas : null;
        }, cancellation);
    }

    public Task<IReadOnlyList<LoadTarget>> TargetsAsync(Operation operation, CancellationToken cancellation) => Task.FromResult<IReadOnlyList<LoadTarget>>(
        (operation, _syncsAll) switch
        {
            (Operation.Read, _) => [Target(RedisLoadClient.Kind, "GET at the primary; not linearizable once a replica has taken over")],
            (_, true) => [Target(RedisWaitLoadClient.SyncedKind, "a write is synced by all three (WAITAOF 1 2)")],
            _ =>
            [
                Target(RedisLoadClient.Kind, "a write is synced by the primary alone"),
                Target(RedisWaitLoadClient.Kind, "a write is synced by the primary and received by both replicas, synced there or not")
                    with { Name = $"{_name} WAIT 2" },
            ],
        });

    public void Dispose()
    {
        foreach (var server in Servers)
            server.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private LoadTarget Target(string client, string meaning) => new(_name, client, [_primary], _syncsAll ? Servers.Count : 1, meaning);
}
