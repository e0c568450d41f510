using Aspire.Hosting.Testing;
using PublicApiGenerator;
using Xunit;

namespace Actors.AppHost.Tests;

/// <summary>Runs the sample of prices as three nodes and a front end. It needs the ports 24051 to 24053 and 28081 to 28083.</summary>
public sealed class AppHostTests : IDisposable
{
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
    public void Publishing_has_no_node_and_asks_for_a_seed()
    {
        var builder = DistributedApplication.CreateBuilder(["--operation", "publish"]);

        AddShop(builder);

        Assert.Equal("web", Assert.Single(builder.Resources.OfType<ProjectResource>()).Name);
        Assert.Contains(builder.Resources.OfType<ParameterResource>(), parameter => parameter.Name == "shop-seed");
    }

    [Fact]
    public void The_public_types_are_the_approved_ones()
    {
        var api = typeof(ActorsCluster).Assembly.GeneratePublicApi(new ApiGeneratorOptions { IncludeAssemblyAttributes = false });

        Assert.Equal(File.ReadAllText("PublicApi.approved.txt").TrimEnd(), api.TrimEnd(), ignoreLineEndingDifferences: true);
    }

    private void AddShop(IDistributedApplicationBuilder builder)
    {
        var shop = builder.AddActorsCluster<Projects.Actors_Prices>("shop", 3, port: 24051, dashboardPort: 28081, _data.FullName);
        builder.AddProject<Projects.Actors_Prices>("web")
            .WithEnvironment("FrontEnd", "true").WithReference(shop).WithHttpEndpoint().WithHttpHealthCheck("/healthz/ready");
    }
}
