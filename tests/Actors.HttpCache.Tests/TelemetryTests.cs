using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Tests;

/// <summary>The cache's statistics, metrics, traces and events.</summary>
public sealed class TelemetryTests
{
    [Fact, Gate]
    public async Task Each_answer_is_counted_once_by_its_result()
    {
        var told = new List<HttpCacheResult>();
        await using var site = await Site.StartAsync(Hello, options => options.Events.OnAnswered = (_, result) => told.Add(result));
        await site.GetAsync("/a");
        await site.GetAsync("/a");
        await site.GetAsync("/a", ("Range", "bytes=1-2"));
        await site.AdvanceAsync(100);
        await site.GetAsync("/a");
        await site.GetAsync("/no-store");
        using var post = await site.Client.PostAsync("/a", new StringContent("new"));
        await Site.Poll.UntilAsync(() => told.Count == 6);
        Assert.Equal(
            [HttpCacheResult.Miss, HttpCacheResult.Hit, HttpCacheResult.Hit, HttpCacheResult.Stale, HttpCacheResult.Miss, HttpCacheResult.Bypass], told);

        var figures = site.Statistics;
        Assert.Equal([2, 2, 1, 0, 1], Enum.GetValues<HttpCacheResult>().Select(figures.Answers));
        Assert.Equal((5 * 5) + 2, figures.BytesSent);
        Assert.Equal(4 * 5, figures.BytesReceived);
    }

    [Fact]
    public async Task The_meter_exports_the_statistics_with_names_and_units()
    {
        await using var site = await Site.StartAsync(Hello);
        await site.GetAsync("/a");
        await site.GetAsync("/a");
        var figures = new Dictionary<string, double>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, self) =>
        {
            if (instrument.Meter.Name == "Actors.HttpCache" && instrument.Meter.Scope == site.MeterScope)
                self.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => figures[NameOf(instrument, tags)] = value);
        listener.SetMeasurementEventCallback<double>((instrument, _, tags, _) =>
            figures[NameOf(instrument, tags)] = figures.GetValueOrDefault(NameOf(instrument, tags)) + 1);
        listener.Start();
        await site.GetAsync("/b");
        await Site.Poll.UntilAsync(() => site.Statistics.Answers(HttpCacheResult.Miss) == 2);
        listener.RecordObservableInstruments();
        Assert.Equal(2, figures["http_cache.responses{response} miss"]);
        Assert.Equal(1, figures["http_cache.responses{response} hit"]);
        Assert.Equal(15, figures["http_cache.sentBy"]);
        Assert.Equal(10, figures["http_cache.receivedBy"]);
        Assert.Equal(2, figures["http_cache.objects{object} memory"]);
        Assert.InRange(figures["http_cache.usageBy memory"], 100, 10_000);
        Assert.Equal(256 << 20, figures["http_cache.limitBy memory"]);
        Assert.Equal(1, figures["http_cache.origin.durations 200"]);

        static string NameOf(Instrument instrument, ReadOnlySpan<KeyValuePair<string, object?>> tags) =>
            instrument.Name + instrument.Unit + (tags.Length == 0 ? "" : " " + tags[0].Value);
    }

    [Fact]
    public async Task A_fetch_belongs_to_the_trace_of_the_request_that_began_it()
    {
        var fetches = new List<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name is "Actors.HttpCache" or "Microsoft.AspNetCore",
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
            ActivityStopped = activity =>
            {
                lock (fetches)
                    fetches.Add(activity);
            },
        };
        ActivitySource.AddActivityListener(listener);
        const string Trace = "0af7651916cd43dd8448eb211c80319c";
        await using var site = await Site.StartAsync(Hello);
        await site.GetAsync("/traced", ("traceparent", $"00-{Trace}-b7ad6b7169203331-01"));
        await Site.Poll.UntilAsync(() => OfTrace().Any(activity => activity.Source.Name == "Actors.HttpCache"));
        var fetch = OfTrace().First(activity => activity.Source.Name == "Actors.HttpCache");
        Assert.Equal("GET", fetch.GetTagItem("http.request.method"));
        Assert.Equal(200, fetch.GetTagItem("http.response.status_code"));
        await Site.Poll.UntilAsync(() => OfTrace().Any(activity =>
            activity.SpanId == fetch.ParentSpanId && (string?)activity.GetTagItem("http_cache.result") == "miss"));

        List<Activity> OfTrace()
        {
            lock (fetches)
                return [.. fetches.Where(activity => activity.TraceId.ToString() == Trace)];
        }
    }

    [Fact]
    public async Task Only_the_origin_has_the_URL_of_a_viewer_in_its_span()
    {
        using var trace = new RecordedTrace();
        await using var site = await Site.StartAsync(Hello);

        await site.GetAsync("/ann?token=ann", ("traceparent", trace.Parent));

        var withUrl = Assert.Single(await trace.SpansAsync("Microsoft.AspNetCore", 2), HasUrl);
        Assert.DoesNotContain("http_cache.result", withUrl, StringComparison.Ordinal);
        Assert.DoesNotContain(await trace.SpansAsync("Actors.HttpCache", 1), HasUrl);
        Assert.DoesNotContain(await trace.SpansAsync("System.Net.Http", 1), HasUrl);

        static bool HasUrl(string span) => span.Contains("ann", StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_application_learns_of_origin_responses_and_purges()
    {
        var responses = new List<HttpCacheOriginResponse>();
        var purged = "";
        await using var site = await Site.StartAsync(Hello, options =>
        {
            options.Events.OnOriginAnswered = responses.Add;
            options.Events.OnPurged = url => purged = url;
        });
        await site.GetAsync("/a?b=1");
        await site.PurgeAsync("http://a.test/*");
        var response = Assert.Single(responses);
        Assert.Equal(("GET", site.Client.BaseAddress + "a?b=1", 200, "http://a.test/*"), (response.Method, response.Url, response.Status, purged));
        Assert.InRange(response.Duration, TimeSpan.FromTicks(1), TimeSpan.FromSeconds(30));
    }

    private static Task Hello(HttpContext context)
    {
        context.Response.Headers.CacheControl = context.Request.Path == "/no-store" ? "no-store" : "max-age=60";
        return context.Response.WriteAsync("hello");
    }
}
