using Actors.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Application.Tests.FrontEnds;

[Gate]
public sealed class TopicShutdownTests
{
    [Fact]
    public async Task A_stream_of_events_ends_with_the_web_server_and_other_listeners_continue_while_it_drains()
    {
        var builder = WebApplication.CreateBuilder(new WebApplicationOptions { EnvironmentName = "Production" });
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        builder.AddActors("diary", all => all.AddTopic<string>("texts")).Services.AddTestNode();
        builder.Services.Configure<HostOptions>(options => options.ShutdownTimeout = 2 * DiaryApp.Patience);
        await using var app = builder.Build();
        var topic = app.Services.GetRequiredService<Topic<string>>();
        var streams = new TaskCompletionSource();
        Task<string?> leftByRequest = null!;
        app.MapPost("/listeners", () => { leftByRequest = FirstTextAsync(topic); });
        app.MapGet("/events", (CancellationToken aborted) =>
        {
            var events = topic.ListenAsync(aborted).Select(item => item.Message ?? "gap");
            streams.SetResult();
            return TypedResults.ServerSentEvents(events);
        });
        await app.StartAsync();
        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.Single()) };
        (await http.PostAsync("/listeners", content: null)).EnsureSuccessStatusCode();
        var stream = http.GetStringAsync("/events");
        await streams.Task.WaitAsync(DiaryApp.Patience);
        var background = FirstTextAsync(topic);

        app.Lifetime.StopApplication();

        Assert.Empty(await stream.WaitAsync(TimeSpan.FromSeconds(20)));
        await topic.PublishAsync("late");
        Assert.All(await Task.WhenAll(background, leftByRequest).WaitAsync(DiaryApp.Patience), text => Assert.Equal("late", text));
        await app.StopAsync();
    }

    private static async Task<string?> FirstTextAsync(Topic<string> topic) => (await topic.ListenAsync().FirstAsync()).Message;
}
