using Actors.Clustering;
using Actors.Hosting;
using Actors.Hosting.Http;
using Actors.Membership;
using Actors.Replication;
using Actors.Tests.NodeTests;
using Actors.Typed;
using Akka.Actor;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Tests.HttpHostingTests;

/// <summary>Three applications with real stores and connections. Node n3 stores a wrong value.</summary>
public sealed class ReplaceStateCommandTests
{
    [Fact, Gate]
    public async Task The_command_shows_the_keys_needs_a_yes_saves_the_old_state_and_replaces_it()
    {
        var ports = Ports.Free(3);
        await using WebNode n1 = NodeOf("n1", ports), n2 = NodeOf("n2", ports), n3 = NodeOf("n3", ports);
        WebNode[] nodes = [n1, n2, n3];
        await Task.WhenAll(nodes.Select(node => node.StartWebAsync(app => app.MapReplication("/ops"), Unguarded)));
        await Task.WhenAll(nodes.Select(node => node.ReadyAsync("/ops")));
        await new Poller(TimeSpan.FromMinutes(1), intervalMs: 50).UntilAsync(
            () => n1.Service<IClusterAdmin>().StatusAsync("refunds"),
            replicas => replicas.Count(replica => replica.Level == GroupLevel.Newest) >= 3);
        await GroupOf("refunds").SubmitAsync(1);
        await UntilHealthAsync(HealthStatus.Degraded, "group refunds has diverged");
        await Task.WhenAll(nodes.Select(node => node.ReadyAsync("/ops")));
        var at = n1.Url + "/ops";
        var file = n1.FileOf("old.backup");

        var shown = await RunAsync("n3", "--save", file);
        Assert.Equal((2, "nothing was done: add --yes to give n3 the state of n2"), (shown.ExitCode, shown.Error.Trim()));
        Assert.Matches("key '.*refund.*' differs: .* on n1, n2; .* on n3", shown.Output);
        Assert.Equal(2, (await RunAsync("n2", "--yes", "--save", file)).ExitCode);
        Assert.Equal(2, (await RunAsync("n9", "--yes", "--save", file)).ExitCode);
        Assert.Equal(2, (await RunAsync("n3", "--yes", "--save", n1.FileOf("no-folder/old.backup"))).ExitCode);
        Assert.False(File.Exists(file));

        var done = await RunAsync("n3", "--yes", "--save", file);
        Assert.Contains("n3 has the state of n2; 3 replicas agree", done.Error, StringComparison.Ordinal);
        Assert.Equal(0, done.ExitCode);
        await UntilHealthAsync(HealthStatus.Healthy, "");

        await WebNode.RunAsync("restore", file, "--group", "copy", "--at", at);
        await WebNode.RunAsync("verify", "--all", "--at", at);
        Assert.Equal((10, 11), (await GroupOf("refunds").SubmitAsync(0), await GroupOf("copy").SubmitAsync(0)));

        Task UntilHealthAsync(HealthStatus status, string line) => new Poller(TimeSpan.FromMinutes(1), intervalMs: 50).UntilAsync(
            () => Task.WhenAll(nodes.Select(node => HostParts.Of(node.Service<ActorSystem>()).Health.ReadyAsync())),
            all => all.All(health => health.Status == status && $"{health.Description}".Contains(line, StringComparison.Ordinal)));

        TypedGroup<int, long> GroupOf(string name) => new(n1.Service<IReplication>().Group(new GroupId(name)));

        Task<(int ExitCode, string Output, string Error)> RunAsync(params string[] arguments) =>
            TestTerminal.RunAsync(["replace-state", .. arguments, "--from", "n2", "--group", "refunds", "--at", at]);
    }

    private static void Unguarded(ReplicationApiOptions api) => api.AllowUnauthenticated = true;

    private static WebNode NodeOf(string name, int[] ports) => new()
    {
        Name = name,
        Cluster = ports,
        Replication = options =>
        {
            options.AddGroup("refunds", () => new Refunds(name == "n3" ? 11 : 10));
            options.AddGroup("copy", () => new Refunds(10));
        },
    };

    private sealed class Refunds(int price) : StateMachine<int, long>
    {
        protected override long Apply(int command) => Counter("refund").Add(command * price);
    }
}
