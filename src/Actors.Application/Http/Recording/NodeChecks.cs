using System.Diagnostics;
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
    private long _askedAt;
    private IReadOnlyList<FailedCheck>? _latest;
    private IReadOnlyList<FailedCheck>? _lasting;

    /// <summary>The checks that have failed twice in a row, so not only during an election. Null until the first run has ended.</summary>
    /// <remarks>It starts a run if one is due, and does not wait for it.</remarks>
    public IReadOnlyList<FailedCheck>? Latest()
    {
        lock (_lock)
        {
            if (Stopwatch.GetElapsedTime(_askedAt) > Timeout)
            {
                _latest = null;
                _lasting = null;
            }

            _askedAt = Stopwatch.GetTimestamp();
            if (_run.IsCompleted)
                _run = Task.Run(RunAsync);
            return _lasting;
        }
    }

    private static FailedCheck Describe(string name, HealthReportEntry entry)
    {
        var description = entry.Description ?? entry.Exception?.Message ?? "";
        return new FailedCheck(name, entry.Status.ToString(), description[..Math.Min(description.Length, MaxDescription)]);
    }

    private async Task RunAsync()
    {
        var failed = await CheckAsync();
        lock (_lock)
        {
            _lasting = [.. failed.IntersectBy((_latest ?? failed).Select(check => check.Name), check => check.Name)];
            _latest = failed;
        }

        await Task.Delay(Interval);
    }

    private async Task<IReadOnlyList<FailedCheck>> CheckAsync()
    {
        // The node's own server has services of its own.
        var system = services.GetService<ActorSystem>();
        var checks = system is null ? null : DependencyResolver.For(system).Resolver.GetService<HealthCheckService>();
        using var limit = new CancellationTokenSource(Timeout);
        try
        {
            var report = checks is null ? null : await checks.CheckHealthAsync(limit.Token).WaitAsync(limit.Token);
            var failed = report?.Entries.Where(entry => entry.Value.Status is not HealthStatus.Healthy) ?? [];
            return [.. failed.Select(entry => Describe(entry.Key, entry.Value))];
        }
        catch (OperationCanceledException)
        {
            return [new FailedCheck("all", nameof(HealthStatus.Degraded), $"the checks have not ended within {Timeout.TotalSeconds} s")];
        }
        catch (Exception e) when (e is not OutOfMemoryException)        // the constructors of the application's checks run here
        {
            return [new FailedCheck("all", nameof(HealthStatus.Unhealthy), $"the checks have thrown {e.GetType().Name}")];
        }
    }
}
