using Actors.Persistence.Failover;
using Actors.TestKit;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors.Application.Tests;

/// <summary>An application with <c>AddReplication</c> on a test node.</summary>
internal sealed class MemoryApp(Action<HostApplicationBuilder> add) : IAsyncDisposable
{
    private IHost? _host;

    public IServiceProvider Services => _host!.Services;

    public ActorSystem System => Services.GetRequiredService<ActorSystem>();

    public static async Task<MemoryApp> StartAsync(
        Action<AkkaConfigurationBuilder>? akka = null, Action<ActorsBuilder>? declare = null, Action<IServiceCollection>? services = null)
    {
        var store = new TestStore();
        var app = new MemoryApp(builder =>
        {
            builder.Services.AddAkka("test", own => akka?.Invoke(own)).AddReplication(builder.Configuration, declare).AddTestNode(store);
            services?.Invoke(builder.Services);
        });
        await app.RestartAsync();
        return app;
    }

    /// <summary>A test node ignores the switch.</summary>
    public static void WithFailover(ActorsBuilder app) => app.Features.Add(_ => new FailoverFeature(Config.Empty));

    /// <summary>Starts a new host on the same store.</summary>
    public async Task RestartAsync()
    {
        await DisposeAsync();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        add(builder);
        var host = builder.Build();
        try
        {
            await host.StartAsync();
            _host = host;
        }
        catch
        {
            host.Dispose();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        using var host = Interlocked.Exchange(ref _host, null);
        await (host?.StopAsync() ?? Task.CompletedTask);
    }
}
