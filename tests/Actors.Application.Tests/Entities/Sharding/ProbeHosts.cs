using Actors.TestKit;
using Akka.Cluster;
using Akka.Hosting;

namespace Actors.Application.Tests;

/// <summary>One application as a test node, as a development node, and as a cluster of a node and a client node.</summary>
public sealed class ProbeHosts : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actors-probes-").FullName;
    private int _ids;

    public ProbeHosts()
    {
        var ports = Ports.Free(3);
        TestNode = new DiaryApp("Production", [], builder => builder.AddActors("diary", Declare).Services.AddTestNode());
        Development = AppOf("Development", [$"Actors:DataDirectory={Path.Combine(_folder, "alone")}", $"Actors:Http:Port={ports[2]}"]);
        Node = AppOf("Production", DiaryApp.NodeSettings(0, ports[..1], _folder));
        Client = AppOf("Production", [.. DiaryApp.SeedsAt(ports[..1]), $"Actors:Address=127.0.0.1:{ports[1]}"]);
    }

    internal DiaryApp TestNode { get; }

    internal DiaryApp Development { get; }

    internal DiaryApp Node { get; }

    internal DiaryApp Client { get; }

    private DiaryApp[] All => [TestNode, Development, Client, Node];

    public async Task InitializeAsync()
    {
        await Task.WhenAll(All.Select(app => Task.Run(app.StartAsync)));
        await Eventually.TrueAsync("both have registered their regions", async () =>
            Client.Cluster.SelfMember.Status is MemberStatus.Up && await RegionsAsync() == 2);
        await IdOnAsync(Node);
        await IdOnAsync(Client);
    }

    public async Task DisposeAsync()
    {
        foreach (var app in All)
            await app.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    internal string NewId(string prefix = "") => $"{prefix}{Interlocked.Increment(ref _ids)}";

    /// <summary>A new id in a shard of one member of the cluster.</summary>
    internal async Task<string> IdOnAsync(DiaryApp member, string prefix = "")
    {
        var shards = new EntityIds(nameof(Probe), shards: 2);
        for (var attempt = 0; attempt < 100; attempt++)
        {
            var id = NewId(prefix);
            var neighbour = Enumerable.Range(0, 100).Select(n => $"where-{n}").First(each => shards.ShardId(each) == shards.ShardId(id));
            if (await Node.Get<Entities<Probe>>()[neighbour].AskRepeating(new Where()) == $"{member.Cluster.SelfAddress}")
                return id;
        }

        throw new InvalidOperationException($"no shard is on {member.Cluster.SelfAddress}");
    }

    private static DiaryApp AppOf(string environment, string[] settings) =>
        new(environment, settings, builder => builder.AddActors("diary", Declare));

    // On a busy machine, a member of these two could lose its lease.
    private static void Declare(ActorsBuilder app) => app.AddEntity<Probe>("probes", shards: 2).ConfigureAkka(akka =>
        akka.WithActorAskTimeout(DiaryApp.Patience).AddHocon("akka.cluster.fast-failover.timeout = 60 s", HoconAddMode.Prepend));

    private async Task<int> RegionsAsync()
    {
        var question = Akka.Cluster.Sharding.GetCurrentRegions.Instance;
        return (await Node.Get<Entities<Probe>>().Region.AskRepeating<Akka.Cluster.Sharding.CurrentRegions>(question)).Regions.Count;
    }
}
