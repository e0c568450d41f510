using System.Net;
using System.Text;
using Actors.Hosting.Http;
using Actors.Node.Commands;
using Actors.Persistence.Projections;
using Actors.Replication.KeyValue;
using Actors.Tests.NodeTests;
using Actors.Typed;

namespace Actors.Tests.HttpHostingTests;

/// <summary>The routes and commands that create and delete groups and keyspaces, in an application.</summary>
public sealed class CatalogApiTests
{
    [Theory, Gate]
    [InlineData("group", "commit=majority")]
    [InlineData("keyspace", "shards=2")]
    public async Task A_name_is_created_deleted_and_created_again_without_its_keys(string kind, string setting)
    {
        await using var node = await StartAsync();
        await RunAsync(node, $"{kind} create carts {setting}", 0, "is ready");
        await RunAsync(node, $"put --{kind} carts k old", 0, "");
        await RunAsync(node, $"{kind} create carts", 1, $"{kind} 'carts' exists already");
        await RunAsync(node, $"{kind} list", 0, "\tcreated\n");

        await RunAsync(node, $"{kind} delete carts", 2, "nothing was done: add --yes");
        await (await node.SendAsync($"DELETE /v1/{kind}s/carts")).ProblemAsync(400, "bad-parameter");
        await (await node.SendAsync($"DELETE /v1/{kind}s/carts?confirm=cards")).ProblemAsync(400, "bad-parameter");
        await RunAsync(node, $"get --{kind} carts k", 0, "old");
        await RunAsync(node, $"{kind} delete carts --yes", 0, $"{kind} carts is deleted");

        await (await node.SendAsync($"GET /v1/{kind}s/carts")).ProblemAsync(404, $"{kind}-not-found");
        await RunAsync(node, $"{kind} delete carts --yes", 2, $"there is no created {kind} 'carts'");
        Assert.DoesNotContain("carts", await RunAsync(node, "status", 0, ""), StringComparison.Ordinal);

        await RunAsync(node, $"{kind} create carts {setting}", 0, "is ready");
        await RunAsync(node, $"get --{kind} carts k", 1, "");
        await (await node.SendAsync($"DELETE /v1/{kind}s/carts?confirm=carts&generation=1")).ProblemAsync(409, "refused");
        Assert.DoesNotContain("~", await RunAsync(node, "status", 0, "carts"), StringComparison.Ordinal);
        await node.ReadyAsync("");
    }

    [Fact, Gate]
    public async Task Wrong_names_and_settings_are_refused_in_one_line()
    {
        await using var node = await StartAsync();
        await RunAsync(node, "keyspace create carts shards=1", 0, "is ready");

        await RunAsync(node, "group delete default --yes", 1, "group 'default' is part of the configuration of n1");
        await RunAsync(node, "group delete actors.cluster --yes", 1, "only what was created");
        await RunAsync(node, "group delete carts.s1 --yes", 1, "is a shard");
        await RunAsync(node, "group delete carts --yes", 2, "there is no created group 'carts'");
        await RunAsync(node, "group delete .. --yes", 2, "is not the name of a group");
        await RunAsync(node, "group create carts.s7", 2, "belongs to keyspace 'carts'");
        await RunAsync(node, "group create carts~2", 2, "is not valid");
        await RunAsync(node, "keyspace create default", 2, "needs the name of group 'default'");
        await RunAsync(node, "keyspace create actors", 2, "is reserved");
        await RunAsync(node, $"keyspace create {new string('k', 54)}", 2, "at most 53 characters");
        await RunAsync(node, "keyspace create k shard=2", 2, "actors.keyspaces.k.shard is not a setting");
        await RunAsync(node, "keyspace create k on=ssd", 2, "actors.tags");
    }

    [Fact]
    public async Task At_a_terminal_only_the_right_name_deletes()
    {
        await using var node = await StartAsync();
        await RunAsync(node, "group create carts", 0, "is ready");

        foreach (var (typed, exitCode) in new[] { ("yes\n", 1), ("", 1), ("carts\n", 0) })
        {
            using var input = new MemoryStream(Encoding.UTF8.GetBytes(typed));
            using var terminal = new TestTerminal("no-runs", input, interactive: true);
            Assert.Equal(exitCode, await Cli.RunAsync(terminal.Terminal, ["group", "delete", "carts", "--at", node.Url]));
        }

        await RunAsync(node, "group show carts", 2, "there is no group 'carts'");
    }

    [Fact, Gate]
    public async Task A_group_that_waits_for_a_member_leaves_the_node_ready()
    {
        var ports = Ports.Free(2);
        await using var n1 = new WebNode
        {
            Cluster = ports,
            Replication = options => options.StateMachines["only-here"] = () => new KeyValueMachine(),
        };
        await using var n2 = new WebNode { Name = "n2", Cluster = ports };
        await Task.WhenAll(new[] { n1, n2 }.Select(node => node.StartWorkerAsync(akka => akka.WithReplicationApi(node.Port))));
        await n1.ReadyAsync("");

        await RunAsync(n1, "group create carts state-machine=only-here", 0, "begins when all of its members are up");

        Assert.Equal(HttpStatusCode.OK, (await n1.SendAsync("GET /healthz/ready")).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await n1.SendAsync("GET /healthz/serving")).StatusCode);
        await RunAsync(n2, "group delete carts --yes", 0, "is deleted");
    }

    [Fact, Gate]
    public async Task What_the_program_no_longer_has_is_listed_and_fails_a_purge_until_it_is_deleted()
    {
        await using var first = new WebNode
        {
            Replication = options =>
            {
                options.AddGroup("carts", () => new KeyValueMachine());
                options.AddKeyspace("orders", () => new KeyValueMachine(), keyspace => keyspace with { Shards = 1 });
            },
        };
        await first.StartWorkerAsync(akka => akka.WithReplicationApi(first.Port));
        await first.ReadyAsync("");
        await RunAsync(first, "put --group carts k old", 0, "");
        await first.StopAsync();
        await using var node = new WebNode { Cluster = first.Cluster, Replication = next => next.DataDirectory = first.FileOf("data") };
        await node.StartWorkerAsync(akka => akka.WithReplicationApi(node.Port));
        await node.ReadyAsync("");

        await RunAsync(node, "group delete carts", 2, "nothing was done: add --yes");
        await RunAsync(node, "status", 0, "group 'carts' is retired: delete it with 'actors group delete carts --yes'");
        await RunAsync(node, "status", 0, "kB of data)");
        await RunAsync(node, "projections delete carts", 2, "add --yes");
        await RunAsync(node, "projections delete carts --yes", 2, "there is no projection 'carts'");
        await RunAsync(node, "group delete carts --yes", 0, "group carts is deleted");
        await RunAsync(node, "purge", 1, "the purge is not complete: keyspace 'orders' is retired");
        await RunAsync(node, "keyspace delete orders --yes", 0, "keyspace orders is deleted");
        await RunAsync(node, "purge", 0, "deleted data is purged");
        Assert.DoesNotContain("retired", await RunAsync(node, "status --json", 0, ""), StringComparison.Ordinal);
    }

    [LongFact]
    public async Task An_old_node_stays_ready_while_a_release_removes_the_last_projection_which_is_then_deleted()
    {
        var ports = Ports.Free(2);
        await using var old1 = new WebNode { Cluster = ports };
        await using var old2 = new WebNode { Name = "n2", Cluster = ports };
        await Task.WhenAll(new[] { old1, old2 }.Select(node => node.StartWorkerAsync(akka =>
            akka.WithReplicationApi(node.Port).WithJournalPart().WithProjectionPart<Totals>("totals", Source.All))));
        await Task.WhenAll(old1.ReadyAsync(""), old2.ReadyAsync(""));

        await using var new1 = await ReleaseAsync(old1);
        await RunAsync(new1, "group delete totals --yes", 1, "is not retired: start n2");
        await old2.ReadyAsync("");
        await using var new2 = await ReleaseAsync(old2);

        await RunAsync(new1, "projections delete totals --yes", 0, "projection totals is deleted");
        await RunAsync(new1, "projections delete totals --yes", 2, "'actors group delete projections --yes'");
        await RunAsync(new2, "group delete projections --yes", 0, "is deleted");

        static async Task<WebNode> ReleaseAsync(WebNode old)
        {
            await old.StopAsync();
            var next = new WebNode { Name = old.Name, Cluster = old.Cluster, Replication = own => own.DataDirectory = old.FileOf("data") };
            await next.StartWorkerAsync(akka => akka.WithReplicationApi(next.Port).WithJournalPart());
            await next.ReadyAsync("");
            return next;
        }
    }

    private static async Task<WebNode> StartAsync()
    {
        var node = new WebNode();
        await node.StartWorkerAsync(akka => akka.WithReplicationApi(node.Port));
        await node.ReadyAsync("");
        return node;
    }

    private static async Task<string> RunAsync(WebNode node, string line, int exitCode, string words)
    {
        var (code, output, error) = await TestTerminal.RunAsync([.. line.Split(' '), "--at", node.Url]);
        Assert.True(code == exitCode && (output + error).Contains(words, StringComparison.Ordinal), $"{line}: {code} {output}{error}");
        return output;
    }

    private sealed class Totals : StateMachine<string, long>, IProjection<string>
    {
        public string? CommandOf(Akka.Persistence.Query.EventEnvelope envelope) => envelope.PersistenceId;

        protected override long Apply(string command) => Counter(command).Add(1);
    }
}
