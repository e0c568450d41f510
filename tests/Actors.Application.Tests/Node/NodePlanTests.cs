using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Actors.Hosting;
using Actors.TestKit;
using Actors.Timing;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;

namespace Actors.Application.Tests.Composition;

[Gate]
public sealed class NodePlanTests
{
    private readonly string _folder = Path.Combine(Path.GetTempPath(), $"actors-plan-{Guid.NewGuid():N}");
    private readonly ConcurrentQueue<string> _events = [];

    [Theory]
    [InlineData]
    [InlineData("memory", "disk-reserve")]
    public async Task One_start_names_all_mistakes_in_one_line_and_makes_no_folder(params string[] tooSmall)
    {
        string[] settings = [.. DiaryApp.NodeSettings(0, Ports.Free(1), _folder), .. tooSmall.Select(key => $"Actors:{key}=1 MiB")];
        await using var app = new DiaryApp("Production", settings, builder => builder.AddActors("diary", all => all
            .AddProjection<LineCount>("No Name").AddEntity<ReceiveActor>("abstract").ConfigureNamedTypes(names => names.ReadOnly = true)));

        var line = (await Assert.ThrowsAsync<ConfigurationException>(app.StartAsync)).Message;

        Assert.All([.. tooSmall, "'No Name'", "'abstract'", "ReadOnly"], mistake => Assert.Contains(mistake, line));
        Assert.DoesNotContain('\n', line);
        Assert.False(Directory.Exists(_folder));
    }

    [Theory]
    [InlineData("memory=much", "zome=a", "sedes=b", "http:port=0", "groups:a:commit=x", "groups:b:kick-after=1", "groups:b:max-tokens=x")]
    [InlineData("groups:a:max-sessions=0", "groups:b:max-pending-entries=0")]
    public async Task Wrong_settings_of_several_blocks_are_named_together_with_a_missing_service(params string[] wrong)
    {
        string[] settings = [.. DiaryApp.NodeSettings(0, Ports.Free(1), _folder), .. wrong.Select(setting => $"Actors:{setting}")];
        await using var app = new DiaryApp("Production", settings, builder =>
            builder.AddActors("diary", all => all.AddEntity<Diary>("diaries")).Services.RemoveAll<Signature>());

        var line = (await Assert.ThrowsAsync<ConfigurationException>(app.StartAsync)).Message;

        Assert.All(wrong, setting => Assert.Contains(setting.Split(':', '=')[^2], line));
        Assert.Contains("Diary needs a Signature", line);
        Assert.False(Directory.Exists(_folder));
    }

    [Fact]
    public async Task Features_start_by_their_stages_and_stop_in_reverse_whatever_their_order_in_the_plan()
    {
        NodeStage[] stages = [.. Enum.GetValues<NodeStage>().Except([NodeStage.Monitoring, NodeStage.Import])];
        var app = WithFeatures(stages.OrderDescending().Select(stage => new OneStep(stage, system =>
        {
            _events.Enqueue($"start {stage}");
            HostParts.Of(system).Lifecycle.OnStop(stage, "note", () => Task.Run(() => _events.Enqueue($"stop {stage}")));
        })));

        await using (app)
        {
            await app.StartAsync();
            await app.LogsAsync("stage Persistence: JournalFeature has started in ");
        }

        Assert.Equal([.. stages.Select(stage => $"start {stage}"), .. stages.OrderDescending().Select(stage => $"stop {stage}")], _events);
    }

    [Fact]
    public async Task Threads_that_use_the_node_before_the_host_starts_get_a_whole_node_that_has_started_once()
    {
        await using var app = WithFeatures(new OneStep(NodeStage.Replication, _ => _events.Enqueue("start")));
        var system = app.System;

        var broadcasts = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => Task.Run(system.GetBroadcast)));
        await app.StartAsync();

        Assert.NotNull(Assert.Single(broadcasts.Distinct()));
        Assert.Single(_events);
    }

    [Fact]
    public async Task Each_use_of_a_node_that_could_not_start_gets_the_first_reason()
    {
        await using var app = WithFeatures(new OneStep(NodeStage.Monitoring, _ => throw new ConfigurationException("the reason")));

        var first = Assert.Throws<ConfigurationException>(app.System.GetReplication);

        Assert.Same(first, Assert.Throws<ConfigurationException>(app.System.GetGroupCatalog));
    }

    [Fact]
    public async Task A_node_with_production_settings_takes_its_store_transport_and_clock_from_its_platform()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var store = new TestStore().Store;
        var platform = new NodePlatform { OpenStore = _ => store, Transport = NoTransport.ClassName, Clock = new ClockAhead() };
        string[] settings = [.. DiaryApp.NodeSettings(0, [1], _folder), $"Actors:Http:Port={((IPEndPoint)taken.LocalEndpoint).Port}"];
        await using var app = new DiaryApp("Production", settings, builder =>
            builder.AddActors("diary", DiaryApp.Declare).Services.AddSingleton(platform));

        await app.StartAsync();

        Assert.Equal(["tea!"], await app["ann"].Ask(new Write("tea")));
        Assert.Equal(NodeKind.Node, HostParts.Of(app.System).Plan.Kind);
        Assert.Null(HostParts.Of(app.System).DirectConnections.Listener);
        Assert.False(Directory.Exists(_folder));
    }

    private static DiaryApp WithFeatures(params IEnumerable<NodeFeature> features) => new("Production", [], builder =>
    {
        builder.Logging.SetMinimumLevel(LogLevel.Debug).AddFilter("Actors", LogLevel.Debug);
        builder.AddActors("diary", all => all.ConfigureAkka(akka =>
            akka.AddHocon("akka.loglevel = DEBUG", HoconAddMode.Prepend).WithFeatures([.. features]))).Services.AddTestNode();
    });

    private sealed class OneStep(NodeStage stage, Action<ActorSystem> start) : NodeFeature
    {
        public override IEnumerable<StartStep> Steps => [StartStep.In(stage, parts => start(parts.System))];
    }

    private sealed class ClockAhead : IClock
    {
        public TimeSpan Elapsed => SystemClock.Instance.Elapsed + TimeSpan.FromDays(1);

        public DateTimeOffset UtcNow => SystemClock.Instance.UtcNow;
    }
}
