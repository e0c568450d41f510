using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Application.Tests;

/// <summary>A web application with diaries. It keeps its log.</summary>
internal sealed class DiaryApp : IAsyncDisposable
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    /// <param name="settings">As on a command line.</param>
    /// <param name="add">Adds the node.</param>
    public DiaryApp(string environment, string[] settings, Action<WebApplicationBuilder> add)
    {
        var builder = WebApplication.CreateBuilder(new WebApplicationOptions { EnvironmentName = environment, Args = settings });
        builder.WebHost.UseTestServer();
        builder.Logging.ClearProviders().AddFilter("Microsoft", LogLevel.Warning).AddProvider(new Lines(Log));
        builder.Services.AddSingleton(new Signature("!"));
        add(builder);
        Web = builder.Build();
    }

    public WebApplication Web { get; }

    public ConcurrentQueue<(LogLevel Level, string Text)> Log { get; } = [];

    public ExtendedActorSystem System => (ExtendedActorSystem)Get<ActorSystem>();

    public Akka.Cluster.Cluster Cluster => Akka.Cluster.Cluster.Get(System);

    public EntityRef this[string id] => Get<Entities<Diary>>()[id];

    public static void Declare(ActorsBuilder app) => app
        .AddEntity<Diary>("diaries", shards: 6).AddProjection<LineCount>("lines").AddGroup<Visits>("visits").AddKeyspace<Visits>("pages")
        .ConfigureAkka(akka => akka.WithActorAskTimeout(Patience));

    public static string[] SeedsAt(int[] ports) =>
        ["Actors:Cluster=diary", .. ports.Select((port, i) => $"Actors:Seeds:{i}=127.0.0.1:{port}")];

    public static string[] NodeSettings(int node, int[] ports, string folder) =>
    [
        .. SeedsAt(ports), .. ports.Select((_, i) => $"Actors:InitialNodes:{i}=n{i}"),
        $"Actors:Node=n{node}", $"Actors:Address=127.0.0.1:{ports[node]}", $"Actors:DataDirectory={Path.Combine(folder, $"n{node}")}",
    ];

    public T Get<T>() where T : notnull => Web.Services.GetRequiredService<T>();

    public Task StartAsync() => Web.StartAsync().WaitAsync(Patience);

    /// <summary>A failure shows the whole log.</summary>
    public Task LogsAsync(string text) => Eventually.FitsAsync(
        $"the log has '{text}'", Log.Select(line => line.Text), lines => lines.Any(line => line.Contains(text, StringComparison.Ordinal)));

    public async ValueTask DisposeAsync()
    {
        if (Get<IHostApplicationLifetime>().ApplicationStarted.IsCancellationRequested)
            await Web.StopAsync();
        await Web.DisposeAsync();
    }

    private sealed class Lines(ConcurrentQueue<(LogLevel, string)> log) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel level, EventId id, TState state, Exception? cause, Func<TState, Exception?, string> format) =>
            log.Enqueue((level, $"{format(state, cause)} {cause}"));

        public void Dispose()
        {
        }
    }
}
