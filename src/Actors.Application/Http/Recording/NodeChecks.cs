using Akka.Actor;
using Akka.DependencyInjection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Hosting.Http.Recording;

/// <summary>A health check that does not pass.</summary>
/// <param name="Status"><c>Degraded</c> or <c>Unhealthy</c>.</param>
internal sealed record FailedCheck(string Name, string Status, string Description);

/// <summary>The health checks of the application's host, as at <c>/healthz</c>. They run only while a dashboard asks.</summary>
internal sealed class NodeChecks(IServiceProvider services)
{
    private const int MaxDescription = 500;

    /// <summary>The checks of an application may ask its database, and each failed one writes to the log.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private Task _run = Task.CompletedTask;
    private volatile IReadOnlyList<FailedCheck>? _latest;

    /// <summary>Starts a run if one is due, and does not wait for it. Null until the first run has ended.</summary>
    public IReadOnlyList<FailedCheck>? Latest()
    {
        lock (_lock)
        {
            if (_run.IsCompleted)
                _run = Task.Run(RunAsync);
            return _latest;
        }
    }

    private static FailedCheck Describe(string name, HealthReportEntry entry)
    {
        var description = entry.Description ?? entry.Exception?.Message ?? "";
        return new FailedCheck(name, entry.Status.ToString(), description[..Math.Min(description.Length, MaxDescription)]);
    }

    private async Task RunAsync()
    {
        // The node's own server has services of its own.
        var system = services.GetService<ActorSystem>();
        var checks = system is null ? null : DependencyResolver.For(system).Resolver.GetService<HealthCheckService>();
        using var limit = new CancellationTokenSource(Timeout);
        try
        {
            var report = checks is null ? null : await checks.CheckHealthAsync(limit.Token).WaitAsync(limit.Token);
            var failed = report?.Entries.Where(entry => entry.Value.Status is not HealthStatus.Healthy) ?? [];
            _latest = [.. failed.Select(entry => Describe(entry.Key, entry.Value))];
        }
        catch (OperationCanceledException)
        {
            _latest = [new FailedCheck("all", nameof(HealthStatus.Degraded), $"the checks have not ended within {Timeout.TotalSeconds} s")];
        }
        catch (Exception e) when (e is not OutOfMemoryException)        // the constructors of the application's checks run here
        {
            _latest = [new FailedCheck("all", nameof(HealthStatus.Unhealthy), $"the checks have thrown {e.GetType().Name}")];
        }

        await Task.Delay(Interval);
    }
}
