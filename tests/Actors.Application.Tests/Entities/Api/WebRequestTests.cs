using System.Net;
using Actors.Hosting;
using Actors.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Application.Tests;

/// <summary>What a web request meets before and after it asks an entity.</summary>
[Gate]
public sealed class WebRequestTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_id_in_a_path_arrives_as_its_caller_has_meant_it_or_is_refused(bool isExact)
    {
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.AddActors("diary", actors => actors.ExactRouteValues &= isExact).Services.AddTestNode();
        await using var app = builder.Build();
        app.MapGet("/ids/{id}", (string id) => id);
        app.MapGet("/files/{*path}", (string path) => path);
        await app.StartAsync();
        using var http = new HttpClient();

        Assert.Equal(isExact ? "400" : "a%2Fb", await GetAsync("/ids/a%2Fb"));
        Assert.Equal(isExact ? "400" : "a%2fb", await GetAsync("/ids/a%2fb"));
        Assert.Equal(isExact ? "400" : "%FF", await GetAsync("/ids/%FF"));
        Assert.Equal("a%2Fb", await GetAsync("/ids/a%252Fb"));
        Assert.Equal("100% é+", await GetAsync("/ids/100%25%20%C3%A9+?next=%2F"));
        Assert.Equal("a%2Fb/c", await GetAsync("/files/a%2Fb/c"));
        await app.StopAsync();

        async Task<string> GetAsync(string path)
        {
            var url = new Uri(app.Urls.Single() + path, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
            using var answer = await http.GetAsync(url);
            return answer.StatusCode is HttpStatusCode.OK ? await answer.Content.ReadAsStringAsync() : $"{(int)answer.StatusCode}";
        }
    }

    [Fact]
    public async Task A_flood_of_refusals_is_two_lines_in_the_log()
    {
        await using var app = new DiaryApp("Production", [], _ => { });
        var time = new HeldTimer();
        var log = new RefusalLog(app.Get<ILogger<WebRequestTests>>(), time);

        foreach (var number in Enumerable.Range(1, 6_467))
            log.Add(503, $"reason {number}");
        time.Fire();

        await app.LogsAsync("6466 more requests got the status 503 in 10 s, the last: reason 6467");
        Assert.Equal("a request gets the status 503: reason 1 ", app.Log.First().Text);
        Assert.Equal(2, app.Log.Count);
    }

    [Fact]
    public async Task The_asks_of_a_refused_process_fail_with_the_reason()
    {
        await using var app = new DiaryApp("Production", [], builder =>
            builder.AddActors("diary", DiaryApp.Declare).Services.AddTestNode());
        await app.StartAsync();
        var waiting = app["ann"].Ask(new Knock(), Timeout.InfiniteTimeSpan);

        HostParts.Of(app.System).Refusal.Note("it would misread its events");

        var early = await Assert.ThrowsAsync<EntityFailedException>(() => waiting);
        var late = await Assert.ThrowsAsync<EntityFailedException>(() => app["ann"].Ask(new Write("tea")));
        Assert.All([early, late], failure => Assert.EndsWith("this process is refused: it would misread its events", failure.Message));
        Assert.Equal((false, true), (early.IsNotApplied(), late.IsNotApplied()));
    }

    private sealed class HeldTimer : TimeProvider
    {
        public Action Fire { get; private set; } = null!;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Fire = () => callback(state);
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }
}
