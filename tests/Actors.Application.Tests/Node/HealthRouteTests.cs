using Actors.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Application.Tests;

[Gate]
public sealed class HealthRouteTests
{
    [Fact]
    public async Task A_process_without_its_cluster_is_live_but_not_ready_and_tells_no_reason()
    {
        await using var app = new DiaryApp("Production", DiaryApp.SeedsAt(Ports.Free(1)), builder => builder.AddActors("diary"));
        app.Web.MapPost("/healthz/{action}", (string action) => action);
        await app.StartAsync();

        Assert.Equal("503 Unhealthy", await GetAsync(app, "/healthz/ready"));
        Assert.Equal("503 Unhealthy", await GetAsync(app, "/healthz/ready/"));
        Assert.Equal("200 Healthy", await GetAsync(app, "/healthz/live"));
    }

    [Theory]
    [InlineData(HealthStatus.Unhealthy, "other", "200 Healthy")]
    [InlineData(HealthStatus.Unhealthy, "ready", "503 Unhealthy")]
    [InlineData(HealthStatus.Degraded, "ready", "200 Degraded")]
    [InlineData(HealthStatus.Degraded, "ready replication", "503 Degraded")]
    public async Task A_check_counts_for_the_probe_of_its_tag(HealthStatus status, string tags, string answer)
    {
        var result = HealthCheckResult.Healthy();
        await using var app = new DiaryApp("Production", [], builder =>
            builder.AddActors("diary").Services.AddTestNode().AddHealthChecks().AddCheck("own", () => result, tags.Split(' ')));
        await app.StartAsync();
        await new Poller(DiaryApp.Patience).UntilAsync(async () => await GetAsync(app, "/healthz/ready") is "200 Healthy");

        result = new HealthCheckResult(status, "a secret");

        await new Poller(DiaryApp.Patience).UntilAsync(async () => await GetAsync(app, "/healthz/ready") == answer);
    }

    [Theory]
    [InlineData("healthz/live", "200 own")]
    [InlineData("/healthz/{probe}", "200 own")]
    [InlineData("/healthz/ready", "200 Healthy")]
    [InlineData("/{**page}", "200 Healthy")]
    public async Task The_application_keeps_a_probe_that_it_maps_itself(string route, string answer)
    {
        await using var app = new DiaryApp("Production", DiaryApp.SeedsAt(Ports.Free(1)), builder => builder.AddActors("diary"));
        app.Web.MapGet(route, () => "own");
        await app.StartAsync();

        Assert.Equal(answer, await GetAsync(app, "/healthz/live"));
    }

    private static async Task<string> GetAsync(DiaryApp app, string path)
    {
        using var http = app.Web.GetTestClient();
        using var response = await http.GetAsync(path);
        return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}";
    }
}
