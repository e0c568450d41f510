using System.Collections.Concurrent;
using Actors.Backups;
using Actors.Broadcast;
using Actors.Edge.Control;
using Actors.Edge.Settings;
using Actors.Hosting;
using Actors.Membership;
using Actors.Replication.Order;
using Akka.Actor;
using Akka.Coordination;
using Akka.Hosting;

namespace Actors.Benchmarks.Ageing;

/// <summary>Each operation takes a lease with a new name, and releases the oldest one.</summary>
internal sealed class LeaseSubject : Subject
{
    private readonly ConcurrentDictionary<long, Lease> _held = [];

    public override BackupSelection? Saved => null;

    protected override int Weight => 2;

    public override void AddTo(AkkaConfigurationBuilder akka) => akka.WithReplicatedLease(Shortened);

    // Akka's LeaseProvider would keep each lease for ever.
    protected override async Task OperateAsync(long number)
    {
        var config = System.Settings.Config.GetConfig(ReplicatedLease.ConfigPath).WithFallback("lease-operation-timeout = 30 s");
        var lease = new ReplicatedLease(LeaseSettings.Create(config, $"{number}", "owner"), (ExtendedActorSystem)System);
        Require(await lease.Acquire(), $"lease {number} is not free");
        _held[number] = lease;
        if (_held.TryRemove(number - Live, out var oldest))
            await oldest.Release();
    }
}

/// <summary>A broadcast with total order from a replicated log, which keeps the live messages.</summary>
internal sealed class BroadcastLogSubject : Subject
{
    public override BackupSelection? Saved => null;

    public override GroupId? SystemGroup => ReplicatedOrderer.NameFor(new GroupId(Part));

    public override void AddTo(ReplicationOptions options) => options.AddBroadcast(Part, group => group with
    {
        Spec = new BroadcastSpec(Reliability.UniformReliable, Ordering.Total, FaultModel.CrashRecovery, orderedBy: Orderer.Log),
        DeliveredKept = Live,
    });

    protected override async Task OperateAsync(long number) =>
        (await System.GetBroadcast().Group(Part).TryBroadcastAsync(Payload)).EnsureSuccess();
}

/// <summary>Each operation invalidates a path in the control group of a CDN, and asks for it as an edge does.</summary>
internal sealed class InvalidationSubject : Subject
{
    private const string Host = "example.test";

    public override bool ExpiresByTime => true;

    public override BackupSelection Saved => new(BackupScope.Group, Part);

    // A revision is a millisecond of log time, so more than a thousand in a second would outrun the clock.
    protected override int Weight => 2;

    private ControlClient Control => field ??= new(Replication.Group(new GroupId(Part)), new NetworkSettings("bench", "n1", "", []));

    public override void AddTo(ReplicationOptions options) =>
        options.AddGroup(Part, () => new ControlMachine { InvalidationsKept = Retention }, Shortened);

    protected override Task PrepareAsync() => Control.CreateAsync(new() { ["hosts"] = Host, ["origin"] = "http://127.0.0.1:1" });

    protected override async Task OperateAsync(long number)
    {
        var change = await Control.InvalidateAsync(Host, [$"/{number}/{Convert.ToHexString(Payload, 0, 200)}"]);
        if (number % 100 == 0)
            Require((await Control.NewsAsync(change.Revision - 1)).Through >= change.Revision, "the news lack an invalidation");
    }
}
