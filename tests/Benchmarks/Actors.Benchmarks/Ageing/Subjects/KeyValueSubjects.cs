using System.Diagnostics;
using System.Text;
using Actors.Backups;
using Actors.Hosting;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.KeyValue;
using Actors.Timing;
using Akka.Actor;

namespace Actors.Benchmarks.Ageing;

/// <summary>A subject in a key-value map with one shard.</summary>
internal abstract class KeyValueSubject : Subject
{
    protected KeyValueClient Map => field ??= Replication.KeyValue(Part);

    public override void AddTo(ReplicationOptions options) => options.AddKeyspace(
        Part, () => new KeyValueMachine(),
        keyspace => keyspace with { Shards = 1, SplitAboveWrites = 0, ShardKeyParts = 1, Group = Shortened });

    // So no backup is empty, even when all items have expired.
    protected override async Task PrepareAsync() => (await Map.TryPutAsync("lasting", Payload)).EnsureSuccess();
}

internal sealed class ExpiringKeySubject : KeyValueSubject
{
    public override bool ExpiresByTime => true;

    protected override async Task OperateAsync(long number) =>
        (await Map.TryPutExpiringAsync(Encoding.UTF8.GetBytes($"{number}"), Payload, Retention)).EnsureSuccess();
}

/// <summary>Each operation replaces a key, and gets that change from a new watch. The history for watches turns over too.</summary>
internal sealed class WatchSubject : KeyValueSubject
{
    protected override int Weight => 2;

    protected override async Task OperateAsync(long number)
    {
        var key = $"{number % Live}/key";
        var put = (await Map.TryPutAsync(key, Payload)).EnsureSuccess();
        var change = await Map.WatchAsync(key, after: put.Revision - 1).FirstAsync(change => !change.IsPosition);
        Require(change.Revision == put.Revision, $"a watch has shown revision {change.Revision} in place of {put.Revision}");
    }
}

/// <summary>Each operation changes a key, makes a backup of everything, and removes the backups beyond the retention.</summary>
internal sealed class BackupSubject : KeyValueSubject
{
    public override bool ExpiresByTime => true;

    public override GroupId? SystemGroup => ReservedGroups.Root;

    protected override int Weight => 500;

    protected override async Task OperateAsync(long number)
    {
        (await Map.TryPutAsync($"{number % 10}", Payload)).EnsureSuccess();
        var admin = System.GetClusterAdmin();
        var backup = await admin.BackupAsync(admin.Backups!, new BackupOptions { Keep = Retention });
        Require(backup.Warnings.Count == 0, string.Join("; ", backup.Warnings));
    }
}

/// <summary>
/// Each operation adds a key and deletes the oldest one. Increments, roll-ups, chains and their notes turn over beside it.
/// </summary>
internal sealed class IncrementSubject : KeyValueSubject
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    // A restore would compete with the schedule for its lock.
    public override BackupSelection? Saved => null;

    public override GroupId? SystemGroup => ReservedGroups.Root;

    public override void AddTo(ReplicationOptions options)
    {
        base.AddTo(options);
        options.Backup = options.Backup with { IncrementEvery = Interval, RollUpAfter = 2, Every = 5 * Interval, Keep = 5 * Interval };
    }

    /// <summary>The next point must have exactly the live keys.</summary>
    public override async Task FinishAsync()
    {
        var (admin, now) = (System.GetClusterAdmin(), DateTimeOffset.UtcNow);
        using var limit = new CancellationTokenSource(60 * Interval);
        var (backups, keys) = (admin.Backups!, 0);
        while (admin.BackupStatus.LastPointTime is not { } last || last < now + Interval)
            await Task.Delay(Interval / 10, limit.Token);
        var chain = await backups.ChooseAsync(new RestoreOptions(), limit.Token);
        await new LayerReader(backups, StepMeter.Silent, limit.Token).ReadAsync(
            chain.LayersOf(chain.Point.Parts.Single()), null, rows => Task.FromResult(keys += rows.Count));
        Require(keys == Live + 1, $"point {chain.Point.Id} has {keys} keys, and the keyspace has {Live + 1}");
    }

    protected override async Task OperateAsync(long number)
    {
        (await Map.TryPutAsync($"{number}", Payload)).EnsureSuccess();
        if (number >= Live)
            (await Map.TryDeleteAsync($"{number - Live}")).EnsureSuccess();
    }
}

/// <summary>Each operation is a new client, which writes once and vanishes without ending its session.</summary>
internal sealed class SessionSubject : Subject
{
    public override bool ExpiresByTime => true;

    public override BackupSelection Saved => new(BackupScope.Group, Part);

    protected override int Weight => 2;

    public override void AddTo(ReplicationOptions options) =>
        options.AddGroup(Part, () => new KeyValueMachine(), group => Shortened(group) with { SessionTimeout = Retention });

    protected override async Task OperateAsync(long number)
    {
        var node = HostParts.Of(System).Disk;
        var group = new GroupId(Part);
        var client = System.ActorOf(
            GroupClient.Props(group, [.. node.Settings.Nodes.Keys], default, node.Peers, SystemClock.Instance, new ClientSettings()));
        var map = new KeyValueClient(new GroupHandle(group, client.Tell, client.Tell));
        var time = Stopwatch.StartNew();
        var put = await map.TryPutAsync($"{number % 100}", Payload);
        System.Stop(client);

        // On a busy machine, such a short session may expire before its write. A client that has sent the write twice cannot know that.
        var hasOutlivedSession = put.Outcome is Outcome.Unknown && time.Elapsed >= Retention;
        if (put.Outcome is not Outcome.Expired && !hasOutlivedSession)
            put.EnsureSuccess();
    }
}
