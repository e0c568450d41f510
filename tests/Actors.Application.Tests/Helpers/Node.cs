using Actors.Carts;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Hosting.SBR;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors.Application.Tests;

/// <summary>An application with one node, which uses the journal and the lease wherever Akka.NET takes them.</summary>
[CollectionDefinition(nameof(Node))]
public sealed class Node : IAsyncLifetime, ICollectionFixture<Node>
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actors-persistence-").FullName;
    private IHost _host = null!;

    public ActorSystem System => _host.Services.GetRequiredService<ActorSystem>();

    public Task<IActorRef> ActorAsync<TKey>() => _host.Services.GetRequiredService<IRequiredActor<TKey>>().GetAsync();

    public async Task InitializeAsync()
    {
        var port = Ports.Free();
        var lease = new ReplicatedLeaseOption();
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddAkka("test", akka => akka
            .AddHocon("akka { loglevel = ERROR, coordination.lease.replicated { heartbeat-timeout = 2 s, heartbeat-interval = 200 ms } }", HoconAddMode.Prepend)
            .WithRemoting("127.0.0.1", port)
            .WithClustering(new ClusterOptions { SeedNodes = [$"akka.tcp://test@127.0.0.1:{port}"], SplitBrainResolver = new LeaseMajorityOption { LeaseImplementation = lease } })
            .WithNodePart(options =>
            {
                (options.Cluster, options.Node, options.DataDirectory) = ("test", "n1", _folder);
                options.Nodes["n1"] = $"127.0.0.1:{port}";
            })
            .WithJournalPart()
            .WithReplicatedLease()
            .WithSingleton<Echo>("echo", Props.Create<Echo>(), new ClusterSingletonOptions { LeaseImplementation = lease })
            .WithShardRegion<Cart>("carts", id => Props.Create(() => new Cart(id)), new Cart.Extractor(), new ShardOptions { RememberEntities = true, LeaseImplementation = lease }));
        _host = builder.Build();
        await _host.StartAsync();
    }

    public async Task DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    public sealed class Echo : ReceiveActor
    {
        public Echo() => ReceiveAny(message => Sender.Tell(message));
    }
}
