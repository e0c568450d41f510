using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Text.RegularExpressions;
using Actors.Carts;
using Actors.Persistence.Projections;
using Akka.Persistence.Query;

namespace Actors.Cluster.Tests;

/// <summary>An operator runs <c>actors projections</c> for two client nodes, beside plain processes of <c>actors node</c>.</summary>
public sealed class ProjectionCommandTests(ITestOutputHelper output)
{
    private static readonly ConcurrentDictionary<string, bool> Items = [];
    private static volatile bool IsRepaired;

    [LongFact]
    public Task A_projection_is_shared_moved_stopped_paused_and_rebuilt() => SeededCluster.WithAsync(output, "", async cluster =>
    {
        var nodes = await cluster.StartAsync("n1", "n2", "n3");
        await ShownAsync(@"^projection .* error\n$");
        await RunAsync("pause", "items").FailsInOneLineAsync(2, "no node calls AddProjection");
        await using var first = await ClientApplication.StartAsync(cluster.ClientSettings, WithItems);
        await using (var second = await ClientApplication.StartAsync(cluster.ClientSettings, WithItems))
        {
            await ShownAsync(@"0 +running +(client-\w+) .*\n.* 1 +running +(?!\1)client");
            await second.AddAsync("ann", "tea");
        }

        nodes[0].Kill();
        await ShownAsync(@"0 +running +(client-\w+) .*\n.* 1 +running +\1");
        await first.AddAsync("ann", "glass");
        await ShownAsync(@"stopped +\S+ +1 +[1-9][\d.]* s +0 +event 2 of 'cart-ann' has failed: it breaks\\u001b\n");
        Assert.Equal((2, 1, true), (Gauge("slices"), Gauge("failing"), Gauge("lag") >= 1));

        IsRepaired = true;
        await RunAsync("resume", "item").FailsInOneLineAsync(2, "did you mean");
        await RunAsync("resume", "items").SucceedsAsync();
        await RealCluster.UntilAsync("the event is handled", () => Items.ContainsKey("glass"));
        await RunAsync("pause", "items").SucceedsAsync();
        await ShownAsync(@"paused .*\n.* paused");
        await first.AddAsync("bob", "milk");
        await ShownAsync(@"paused .* [1-9][\d.]* s");
        Assert.Equal(["glass", "tea"], Items.Keys.Order());

        Items["wrong"] = true;
        await RunAsync("rebuild", "items").FailsInOneLineAsync(2, "add --yes");
        await RunAsync("rebuild", "items", "--yes").FailsInOneLineAsync(1, "--with-messages");
        await RunAsync("rebuild", "items", "--yes", "--with-messages").SucceedsAsync();
        await RealCluster.UntilAsync("it is rebuilt", () => Items.Keys.Order().SequenceEqual(["glass", "milk", "tea"]));

        Task<CommandResult> RunAsync(params string[] arguments) => nodes[1].CommandAsync(["projections", .. arguments]);

        Task ShownAsync(string pattern) => RealCluster.UntilAsync(pattern, async () =>
        {
            var table = (await RunAsync()).Output;
            output.WriteLine(table);
            return Regex.IsMatch(table, pattern) ? table : null;
        });
    });

    private static void WithItems(ActorsBuilder actors) =>
        actors.AddProjection<ItemList>("items", Source.All, new() { Slices = 2, Retries = 0 });

    private static double Gauge(string name)
    {
        var sum = 0.0;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == $"actors.projection.{name}")
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>((_, value, _, _) => sum += value);
        listener.Start();
        listener.RecordObservableInstruments();
        return sum;
    }

    private sealed class ItemList : AtLeastOnceProjection
    {
        protected override Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation)
        {
            var item = ((Cart.Added)envelope.Event).Item;
            if (item == "glass" && !IsRepaired)
                throw new IOException("it breaks\u001b");
            Items[item] = true;
            return Task.CompletedTask;
        }

        protected override Task ClearAsync(CancellationToken cancellation)
        {
            Items.Clear();
            return Task.CompletedTask;
        }
    }
}
