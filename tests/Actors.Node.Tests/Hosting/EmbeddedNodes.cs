using Actors.Hosting;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Tests.StorageTests;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors.Tests.HostingTests;

/// <summary>Applications in this process, each with a node on a real store and the key-value group <c>default</c>.</summary>
internal sealed class EmbeddedNodes(int count, Action<ReplicationOptions>? configure = null) : IAsyncDisposable
{
    public static readonly GroupId Group = new("default");

    private readonly TemporaryFolder _folder = new();
    private readonly int[] _ports = Ports.Free(count);
    private readonly Dictionary<int, IHost> _hosts = [];

    /// <summary>More settings for each application.</summary>
    public string Hocon { get; init; } = "";

    public IReplication this[int node] => _hosts[node].Services.GetRequiredService<IReplication>();

    public IGroupCatalog Catalog(int node) => _hosts[node].Services.GetRequiredService<IGroupCatalog>();

    public T Service<T>(int node) where T : notnull => _hosts[node].Services.GetRequiredService<T>();

    public string AddressOf(int node) => $"127.0.0.1:{_ports[node - 1]}";

    public string FolderOf(int node) => Path.Combine(_folder.Root, $"n{node}");

    public KeyValueClient Keys(int node) => new(this[node].Group(Group));

    /// <summary>Starts the nodes that do not run, and waits until all are members.</summary>
    public async Task<EmbeddedNodes> StartAsync()
    {
        foreach (var node in Enumerable.Range(1, count).Except(_hosts.Keys).ToList())
        {
            var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
            builder.Services.AddNodeServices().AddAkka("demo", akka => akka
                .AddHocon("akka { loglevel = OFF, stdout-loglevel = OFF }\n" + Hocon, HoconAddMode.Prepend)
                .WithRemoting("127.0.0.1", _ports[node - 1])
                .WithNodePart(options => Configure(options, node)));
            await (_hosts[node] = builder.Build()).StartAsync();
        }

        await WaitUntilWholeAsync(Group);
        return this;
    }

    public async Task WaitUntilWholeAsync(GroupId group)
    {
        await new Poller(TimeSpan.FromSeconds(60)).UntilAsync(
            async () => AreWhole(await this[1].StatusAsync(group, TimeSpan.FromSeconds(1))));
    }

    public async Task StopAsync(int node)
    {
        _hosts.Remove(node, out var host);
        await host!.StopAsync();
        host.Dispose();
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_hosts.Keys.ToList().Select(StopAsync));
        _folder.Dispose();
    }

    private bool AreWhole(IReadOnlyList<ReplicaStatus> statuses) =>
        statuses.Count(status => status.Members.Count == count && !status.Primary.IsNone) == count;

    private void Configure(ReplicationOptions options, int node)
    {
        (options.Cluster, options.Node, options.DataDirectory) = ("demo", $"n{node}", FolderOf(node));
        for (var i = 1; i <= count; i++)
            options.Nodes[$"n{i}"] = AddressOf(i);
        options.AddGroup(Group.Value, () => new KeyValueMachine());
        configure?.Invoke(options);
    }
}
