using Microsoft.Extensions.Hosting;

namespace Actors.Hosting;

/// <summary>A service that acts when the host has started. The web server has built its endpoints only then.</summary>
internal abstract class StartedService : IHostedLifecycleService
{
    public abstract Task StartedAsync(CancellationToken cancellationToken);

    public virtual Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
