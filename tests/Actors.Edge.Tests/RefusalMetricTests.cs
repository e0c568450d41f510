using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Edge.Tests;

public sealed class RefusalMetricTests
{
    [Fact]
    public async Task Each_request_beyond_the_rate_is_counted_with_its_status()
    {
        await using var edge = await TestEdge.StartAsync("preset = static, rate-limit = 2 per hour");
        var counted = new ConcurrentQueue<string>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, self) =>
        {
            if (instrument.Name == "http_cache.refusals" && instrument.Meter.Scope == edge.Services.GetRequiredService<IMeterFactory>())
                self.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, count, tags, _) => counted.Enqueue($"{count} of {tags[0].Value}"));
        listener.Start();

        for (var i = 0; i < 4; i++)
            await edge.GetAsync("/a");

        Assert.Equal(["1 of 429", "1 of 429"], counted);
    }
}
