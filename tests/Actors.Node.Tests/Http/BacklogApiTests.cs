using Actors.Hosting;
using Actors.Hosting.Http;
using Actors.Replication;
using Actors.Tests.HttpHostingTests;
using Actors.Tests.NodeTests;
using Actors.Typed;
using Akka.Hosting;

namespace Actors.Tests.BacklogTests;

/// <summary>The manual's wallets in an application with default settings.</summary>
public sealed class BacklogApiTests
{
    [Fact, Gate]
    public async Task A_payment_arrives_or_comes_back_and_an_operator_sees_and_drops_a_timer()
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        await using var node = new WebNode { Replication = options => options.AddKeyspace("wallets", () => new Wallet()) };
        IReplication replication = null!;
        await node.StartWorkerAsync(akka => akka.WithReplicationApi(node.Port).WithActors((system, _) =>
        {
            replication = system.GetReplication();
        }));
        TypedGroup<WalletCommand, long> ann = WalletOf("ann"u8), bob = WalletOf("bob"u8);

        await ann.SubmitAsync(new Pay("bob", 900));
        await ann.SubmitAsync(new Pay("bob", 200));
        await new Poller(limit, intervalMs: 10).UntilAsync(() => ann.SubmitAsync(new Credit(0)), answer => answer == -900);
        Assert.Equal(900, await bob.SubmitAsync(new Credit(0)));

        Assert.Contains("backlog of keyspace wallets: messages 0, timers 1, age 0 s", await RunAsync("status"));
        Assert.Matches(@"actors_backlog_items\{.*list=.timers.*\} 1", await (await node.SendAsync("GET /metrics")).TextAsync());
        var row = (await RunAsync("backlog --keyspace wallets")).Split('\n')[1];
        Assert.EndsWith("'ann': timer 'fee'", row);
        Assert.Contains("drop by id or target", await RunAsync("backlog drop timers --keyspace wallets", exitCode: 1));
        Assert.Contains("--keyspace", await RunAsync("backlog --keyspace wallets drop parked", exitCode: 2));
        await (await node.SendAsync("POST /v1/keyspaces/wallets/backlog/drop?list=parked&id=")).ProblemAsync(400, "bad-parameter");
        Assert.Equal("1\n", await RunAsync($"backlog drop timers --keyspace wallets --id {row.Split("  ")[1]}"));
        Assert.DoesNotContain("backlog", await RunAsync("status"));

        TypedGroup<WalletCommand, long> WalletOf(ReadOnlySpan<byte> name) => new(replication.Keyspace("wallets").Of(name.ToArray()));

        async Task<string> RunAsync(string line, int exitCode = 0)
        {
            var (code, output, error) = await TestTerminal.RunAsync([.. line.Split(' '), "--at", node.Url]);
            Assert.True(code == exitCode, $"{line}: {code} {error}");
            return output + error;
        }
    }
}
