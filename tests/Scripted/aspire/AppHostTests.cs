using System.Text.Json.Nodes;
using Aspire.Hosting.Dotnet;
using Aspire.Hosting.Testing;
using PublicApiGenerator;
using Xunit;

namespace Actors.AppHost.Tests;

/// <summary>Runs the sample of prices as three nodes and a front end.</summary>
/// <remarks>It needs the ports 4051, 4052, 8081, 8082, 24051 to 24053 and 28081 to 28083.</remarks>
public sealed class AppHostTests : IDisposable
{
    private static readonly string Prices = Path.GetFullPath("../../../../../../docs/samples/Actors.Prices", AppContext.BaseDirectory);

    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("actors-aspire-");
    private readonly CancellationTokenSource _limit = new(TimeSpan.FromMinutes(5));

    static AppHostTests()
    {
        foreach (var program in (string[])["DOTNET_CLI", "ASPIRE_CLI", "ASPIRE_DASHBOARD"])
            Environment.SetEnvironmentVariable($"{program}_TELEMETRY_OPTOUT", "true");
        Environment.SetEnvironmentVariable("ASPIRE_VERSION_CHECK_DISABLED", "true");
    }

    public void Dispose()
    {
        _limit.Dispose();
        _data.Delete(recursive: true);
    }

    [Fact]
    public async Task A_stopped_node_is_a_failover_and_returns_with_its_folder()
    {
        await using var builder = DistributedApplicationTestingBuilder.Create();
        AddShop(builder);
        await using var app = await builder.BuildAsync();
        await app.StartAsync(_limit.Token);
        foreach (var name in (string[])["shop-n1", "shop-n2", "shop-n3", "web"])
            await app.ResourceNotifications.WaitForResourceHealthyAsync(name, _limit.Token);
        using var web = app.CreateHttpClient("web");
        await RaiseAllAsync(to: "1");

        Assert.True((await app.ResourceCommands.ExecuteCommandAsync("shop-n1", KnownResourceCommands.StopCommand)).Success);
        await RaiseAllAsync(to: "2");
        Assert.True((await app.ResourceCommands.ExecuteCommandAsync("shop-n1", KnownResourceCommands.StartCommand)).Success);

        var node = await app.ResourceNotifications.WaitForResourceHealthyAsync("shop-n1", _limit.Token);
        await RaiseAllAsync(to: "3");
        var link = Assert.Single(node.Snapshot.Urls, url => url.DisplayProperties.DisplayName == "Actors dashboard");
        Assert.Contains("<html", await web.GetStringAsync(link.Url));
        Assert.Equal(["n1", "n2", "n3"], _data.GetDirectories().Select(folder => folder.Name).Order());

        async Task RaiseAllAsync(string to)
        {
            for (var product = 0; product < 10; product++)
                Assert.Equal(to, await (await web.PostAsync($"/prices/p{product}/1", content: null)).Content.ReadAsStringAsync());
        }
    }

    [Fact]
    public async Task Two_clusters_of_a_test_have_their_own_ports_and_folders_and_a_front_end_waits_for_its_cluster()
    {
        await using var builder = DistributedApplicationTestingBuilder.Create();
        var shop = builder.AddActorsCluster("shop", Prices, nodes: 1);
        var stock = builder.AddActorsCluster("stock", Prices, nodes: 1);
        shop.Nodes[0].WithExplicitStart();
        AddFrontEnd(builder, "shop").WithReference(shop).WaitFor(shop);
        var app = await builder.BuildAsync();
        string[] folders;
        await using (app)
        {
            var starting = app.StartAsync(_limit.Token);
            await app.ResourceNotifications.WaitForResourceHealthyAsync("stock-cluster", _limit.Token);
            await app.ResourceNotifications.WaitForResourceAsync("shop", KnownResourceStates.Waiting, _limit.Token);

            Assert.True((await app.ResourceCommands.ExecuteCommandAsync("shop-n1", KnownResourceCommands.StartCommand)).Success);

            await starting;
            await app.ResourceNotifications.WaitForResourceHealthyAsync("shop", _limit.Token);
            using var web = app.CreateHttpClient("shop");
            Assert.Equal("1", await (await web.PostAsync("/prices/p/1", content: null)).Content.ReadAsStringAsync());
            folders = [FolderOf("shop-n1"), FolderOf("stock-n1")];
            Assert.All(folders, folder => Assert.True(Directory.Exists(folder) && !folder.StartsWith(builder.AppHostDirectory), folder));

            Assert.True((await app.ResourceCommands.ExecuteCommandAsync("stock-n1", KnownResourceCommands.StopCommand)).Success);
            await app.ResourceNotifications.WaitForResourceAsync(stock.Resource.Name, KnownResourceStates.Exited, _limit.Token);
        }

        Assert.DoesNotContain(folders, Directory.Exists);

        string FolderOf(string node) => app.ResourceNotifications.TryGetCurrentState(node, out var state)
            ? state.Snapshot.EnvironmentVariables.Single(variable => variable.Name == "Actors__DataDirectory").Value!
            : throw new KeyNotFoundException(node);
    }

    [Fact]
    public async Task A_cluster_keeps_its_data_when_its_nodes_get_other_ports()
    {
        foreach (var price in (string[])["1", "2"])
        {
            await using var builder = DistributedApplicationTestingBuilder.Create();
            var shop = builder.AddActorsCluster("shop", Prices, dataDirectory: _data.FullName);
            AddFrontEnd(builder, "web").WithReference(shop).WaitFor(shop);
            await using var app = await builder.BuildAsync();
            await app.StartAsync(_limit.Token);
            await app.ResourceNotifications.WaitForResourceHealthyAsync("web", _limit.Token);

            using var web = app.CreateHttpClient("web");
            Assert.Equal(price, await (await web.PostAsync("/prices/p/1", content: null)).Content.ReadAsStringAsync());
        }
    }

    [Fact]
    public void Outside_a_test_only_the_first_cluster_has_the_usual_ports()
    {
        var builder = DistributedApplication.CreateBuilder();

        var shop = builder.AddActorsCluster("shop", Prices, nodes: 2);
        var stock = builder.AddActorsCluster("stock", Prices, nodes: 2);

        Assert.Equal([4051, 4052, 8081, 8082], PortsOf(shop));
        Assert.Empty(PortsOf(stock));

        static IEnumerable<int> PortsOf(ActorsCluster cluster) => cluster.Nodes
            .SelectMany(node => node.Resource.Annotations.OfType<EndpointAnnotation>()).Select(each => each.Port).OfType<int>().Order();
    }

    [Fact]
    public async Task Publishing_has_no_node_and_asks_for_a_seed_and_a_TLS_folder()
    {
        var file = Path.Combine(_data.FullName, "manifest.json");
        var builder = DistributedApplication.CreateBuilder(
            ["--operation", "publish", "--publisher", "manifest", "--output-path", file, "--Parameters:shop-tls-folder=/certs"]);
        var shop = AddShop(builder);
        AddFrontEnd(builder, "own").WithEnvironment("Actors__Tls__Folder", "/own").WithReference(shop);

        await builder.Build().RunAsync(_limit.Token);

        var resources = JsonNode.Parse(File.ReadAllText(file))!["resources"]!.AsObject();
        Assert.Equal(["own", "shop-seed", "shop-tls-folder", "web"], resources.Select(resource => resource.Key).Order());
        Assert.Equal("{shop-seed.value}", (string?)resources["web"]!["env"]!["Actors__Seeds__0"]);
        Assert.Equal("{shop-tls-folder.value}", (string?)resources["web"]!["env"]!["Actors__Tls__Folder"]);
        Assert.Equal("/certs", (string?)resources["shop-tls-folder"]!["inputs"]!["value"]!["default"]!["value"]);
        Assert.Equal("/own", (string?)resources["own"]!["env"]!["Actors__Tls__Folder"]);
    }

    [Fact]
    public void The_public_types_are_the_approved_ones()
    {
        var api = typeof(ActorsCluster).Assembly.GeneratePublicApi(new ApiGeneratorOptions { IncludeAssemblyAttributes = false });

        Assert.Equal(File.ReadAllText("PublicApi.approved.txt").TrimEnd(), api.TrimEnd(), ignoreLineEndingDifferences: true);
    }

    private static IResourceBuilder<DotnetProjectResource> AddFrontEnd(IDistributedApplicationBuilder builder, string name) => builder
        .AddDotnetProject(name, Prices).WithEnvironment("FrontEnd", "true")
        .WithHttpEndpoint().WithHttpHealthCheck("/healthz/ready");

    private ActorsCluster AddShop(IDistributedApplicationBuilder builder)
    {
        var shop = builder.AddActorsCluster("shop", Prices, 3, port: 24051, dashboardPort: 28081, _data.FullName);
        AddFrontEnd(builder, "web").WithReference(shop).WaitFor(shop);
        return shop;
    }
}
