using System.Globalization;
using System.Text;
using Actors.Broadcast;
using Actors.Hosting;
using Actors.Membership;
using Actors.Tests.StorageTests;
using Akka.Cluster.Hosting;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Actors.Tests.HostingTests;

/// <summary>Broadcast in an application, as <c>docs/messaging/broadcast.md</c> shows it, and from HOCON.</summary>
public sealed class BroadcastHostingTests : IDisposable
{
    private const string Good = """
        actors {
          cluster = demo, node = n1, data-directory = "data/n1"
          nodes { n1 = "127.0.0.1:4051", n2 = "127.0.0.1:4052", n3 = "127.0.0.1:4053" }
          broadcast { news { SETTINGS } }
        }
        """;

    private static readonly BroadcastSpec UniformTotal = new(Reliability.UniformReliable, Ordering.Total);

    private readonly TemporaryFolder _folder = new();

    [Fact, Gate]
    public async Task A_node_delivers_its_own_broadcast()
    {
        using var host = await StartOrdersAsync(Ports.Free(), UniformTotal);
        var broadcast = host.Services.GetRequiredService<IBroadcast>();

        IBroadcastGroup orders = broadcast.Group(new GroupId("orders"));
        var (result, id) = await orders.TryBroadcastAsync("hello"u8.ToArray());

        Assert.Equal(BroadcastResult.Delivered, result);
        await foreach (var message in orders.ListenAsync(after: 0))
        {
            Assert.Equal((1, id, "hello"), (message.Position, message.Id, Encoding.UTF8.GetString(message.Payload.Span)));
            break;
        }

        Assert.Equal(
            BroadcastResult.TooLong, (await orders.TryBroadcastAsync(new byte[BroadcastSettings.MaxMessageBytesLimit + 1])).Result);
        Assert.Equal("no broadcast group 'news' is configured on n1; there are: orders", Assert.Throws<KeyNotFoundException>(() => broadcast.Group(new GroupId("news"))).Message);
        await Assert.ThrowsAsync<NotKeptException>(async () => await orders.ListenAsync(after: 5).GetAsyncEnumerator().MoveNextAsync());
        await host.StopAsync();
    }

    [Fact, Gate]
    public async Task A_listener_that_was_too_slow_continues_without_a_gap_at_the_position_in_its_error()
    {
        using var host = await StartOrdersAsync(Ports.Free(), UniformTotal);
        var orders = host.Services.GetRequiredService<IBroadcast>().Group(new GroupId("orders"));
        await orders.TryBroadcastAsync("first"u8.ToArray());
        await using var slow = orders.ListenAsync(after: 0).GetAsyncEnumerator();
        await slow.MoveNextAsync();
        for (var i = 0; i <= orders.Settings.DeliveredKept; i++)
            await orders.TryBroadcastAsync("more"u8.ToArray());

        long heard = 0;
        var error = await Assert.ThrowsAsync<NotKeptException>(async () =>
        {
            while (await slow.MoveNextAsync())
                heard = slow.Current.Position;
        });

        Assert.Equal(heard, error.CompleteAfter);
        Assert.Equal(heard + 1, (await orders.ListenAsync(error.CompleteAfter).FirstAsync()).Position);
        await host.StopAsync();
    }

    [Fact, Gate]
    public async Task A_group_that_a_log_orders_continues_after_a_restart_where_it_was()
    {
        var port = Ports.Free();
        for (var life = 1; life <= 2; life++)
        {
            using var host = await StartOrdersAsync(port, new BroadcastSpec(Reliability.UniformReliable, Ordering.Total, FaultModel.CrashRecovery, orderedBy: Orderer.Log));
            var orders = host.Services.GetRequiredService<IBroadcast>().Group(new GroupId("orders"));

            await orders.TryBroadcastAsync(Encoding.UTF8.GetBytes($"of life {life}"));

            var texts = new List<string>();
            await foreach (var message in orders.ListenAsync(after: 0))
            {
                texts.Add($"{message.Position} {Encoding.UTF8.GetString(message.Payload.Span)}");
                if (texts.Count == life)
                    break;
            }

            Assert.Equal(life == 1 ? ["1 of life 1"] : ["1 of life 1", "2 of life 2"], texts);
            await host.StopAsync();
        }
    }

    [Theory]
    [InlineData("reliability = best-effort, ordering = causal", "actors.broadcast.news: causal order over best effort is refused")]
    [InlineData("reliability = best-effort, ordering = total", "actors.broadcast.news: total order over best effort is refused")]
    [InlineData("reliability = probabilistic", "actors.broadcast.news: reliability Probabilistic is not available yet")]
    [InlineData("faults = byzantine", "actors: broadcast group 'news': members: a group of 3 survives no liar")]
    [InlineData("faults = byzantine, dissemination = tree", "actors.broadcast.news: dissemination tree(2) is refused under Byzantine")]
    [InlineData("faults = byzantine, acknowledgement = all", "actors.broadcast.news: acknowledgement by all is refused under Byzantine")]
    [InlineData("faults = crash-recovery", "actors.broadcast.news: fault model CrashRecovery without a log is refused")]
    [InlineData("ordered-by = log", "actors.broadcast.news: a log gives a total order, which ordering Fifo does not need")]
    [InlineData("dissemination = plumtree, reliability = uniform", "actors.broadcast.news: uniform reliability over plumtree is refused")]
    [InlineData("dissemination = plumtree, ordering = causal", "actors.broadcast.news: causal order over plumtree is refused")]
    [InlineData("dissemination = plumtree, views = agreed", "actors: broadcast group 'news': views = agreed is refused with plumtree")]
    [InlineData("reliability = uniform, members = [n1, n2]", "actors: broadcast group 'news': members: a majority of 2 members is both of them")]
    [InlineData("members = [n1, n4]", "actors.broadcast.news.members = 'n4' is not one of actors.nodes; did you mean n1?")]
    [InlineData("reliability = uniform, ordering = total, views = agreed", "actors: broadcast group 'news': views = agreed is not available with a total order yet")]
    [InlineData("reliability = best-effort, views = agreed", "actors: broadcast group 'news': views = agreed needs at least reliable")]
    [InlineData("all-nodes = on, members = [n1]", "actors.broadcast.news.members has no effect with all-nodes = on")]
    [InlineData("all-nodes = on, views = fixed", "actors.broadcast.news.views has no effect with all-nodes = on")]
    [InlineData("all-nodes = on, ordering = total, ordered-by = sequencer", "actors.broadcast.news.ordered-by must be log")]
    [InlineData("all-nodes = on, reliability = best-effort", "actors: broadcast group 'news': all-nodes needs at least")]
    [InlineData("all-nodes = on, dissemination = plumtree", "actors: broadcast group 'news': all-nodes is refused with plumtree")]
    [InlineData("all-nodes = on, faults = byzantine", "actors: broadcast group 'news': all-nodes is refused with faults = byzantine")]
    [InlineData("views = agred", "actors.broadcast.news.views = agred is not known; did you mean agreed?")]
    [InlineData("ordering = causel", "actors.broadcast.news.ordering = causel is not known; did you mean causal?")]
    [InlineData("windw = 64", "actors.broadcast.news.windw is not a setting; did you mean window?")]
    [InlineData("window = 100", "actors: broadcast group 'news': window must be a power of two from 64 to 65536, is 100")]
    [InlineData("digest-interval = 5", "actors.broadcast.news.digest-interval = 5 has no unit")]
    public void A_wrong_setting_is_named_in_one_line(string settings, string line)
    {
        var error = Assert.Throws<ConfigurationException>(() => ReplicationOptions.Read(ConfigurationFactory.ParseString(Good.Replace("SETTINGS", settings, StringComparison.Ordinal))));

        Assert.StartsWith(line, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', error.Message);
    }

    [Theory, Gate]
    [InlineData("")]
    [InlineData("reliability = uniform, ordering = total, ordered-by = log, faults = crash-recovery")]
    [InlineData("faults = byzantine, keys = only-members-have-keys")]
    public async Task A_node_outside_a_fixed_group_starts_with_the_file_of_the_members(string settings)
    {
        var ports = Ports.Free(5);
        var config = ConfigurationFactory.ParseString($$"""
            actors {
              cluster = demo, node = n1, data-directory = "{{_folder.Root.Escaped()}}"
              nodes { {{string.Join(", ", ports.Select((port, i) => $"n{i + 1} = \"127.0.0.1:{port}\""))}} }
              broadcast.news { members = [n2, n3, n4, n5]
                {{settings}} }
            }
            """);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddCheckedNode(config, ReplicationOptions.Read(config).Validated());
        builder.Services.AddHealthChecks();
        using var host = builder.Build();
        await host.StartAsync();

        var news = host.Services.GetRequiredService<IBroadcast>().Group(new GroupId("news"));

        Assert.Equal(BroadcastResult.NotAMember, (await news.TryBroadcastAsync("hello"u8.ToArray())).Result);
        Assert.Equal(["n2", "n3", "n4", "n5"], (await news.MembersAsync()).Members.Select(member => member.Node.Value));
        Assert.Contains("fixed members", await news.JoinAsync(new NodeId("n1")), StringComparison.Ordinal);
        Assert.False(await news.ListenAsync().GetAsyncEnumerator().MoveNextAsync());
        var checks = host.Services.GetRequiredService<HealthCheckService>();
        var health = (await checks.CheckHealthAsync(check => check.Name == "broadcast")).Entries["broadcast"];
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.StartsWith("n1 hears nothing of broadcast group 'news'", health.Description, StringComparison.Ordinal);
        Assert.Equal(["akka", "replication"], health.Tags.Order());     // no probe of a roll-out runs it
        await host.StopAsync();
    }

    [Fact]
    public void With_views_agreed_other_nodes_may_join_and_a_few_nodes_hold_the_views()
    {
        var settings = ReplicationOptions.Read(ConfigurationFactory.ParseString(Good.Replace("SETTINGS", "views = agreed, members = [n2, n3]", StringComparison.Ordinal))).Validated();

        Assert.Equal([new NodeId("n1")], settings.BroadcastGroups[0].MayJoin!);
        Assert.Equal(["actors.views"], settings.Groups.Select(group => group.Id.Value));
    }

    [Theory]
    [InlineData("all-nodes = on", "actors.views")]
    [InlineData("all-nodes = on, reliability = uniform, ordering = total", "actors.order.news")]
    public void A_group_of_all_nodes_gets_a_system_group_for_its_views_or_its_order(string settings, string name)
    {
        var config = ConfigurationFactory.ParseString(Good.Replace("SETTINGS", settings, StringComparison.Ordinal));

        var group = Assert.Single(ReplicationOptions.Read(config).Validated().Groups);

        Assert.Equal(name, group.Id.Value);
        Assert.True(group.HasDefaultMembers);
    }

    [Fact]
    public void The_example_prints_its_guarantees()
    {
        var config = Actors.Hosting.Configuration.ConfigFile.Load(Path.Combine(AppContext.BaseDirectory, "config", "broadcast.conf"))
            .WithFallback(ConfigurationFactory.ParseString("actors { node = n1, data-directory = \"x\", http.port = 1 }"));

        var groups = ReplicationOptions.Read(config).Validated().BroadcastGroups;

        Assert.Equal(["UniformReliable Total CrashRecovery direct ordered by a log", "Reliable Causal Omission direct", "UniformReliable Total Omission direct"], groups.Select(group => group.Spec.ToString()));
    }

    public void Dispose() => _folder.Dispose();

    private async Task<IHost> StartOrdersAsync(int port, BroadcastSpec spec)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkka("shop", akka => akka
            .WithRemoting("127.0.0.1", port)
            .WithClustering()
            .WithNodePart(options =>
            {
                options.Cluster = "shop";
                options.Node = "n1";
                options.DataDirectory = _folder.Data;
                options.Nodes["n1"] = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{port}");
                options.AddBroadcast("orders", group => group with { Spec = spec });
            }));
        builder.Services.AddNodeServices();
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }
}
