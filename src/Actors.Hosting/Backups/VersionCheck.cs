using Actors.Backups;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Hosting;

/// <summary>Degraded while the target may keep removed backups. It asks the target only for a health check, and seldom.</summary>
internal sealed class VersionCheck(BackupRepository repository, CancellationToken end)
{
    private static readonly TimeSpan GoodFor = TimeSpan.FromHours(1);
    private static readonly TimeSpan BadFor = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private Task? _asking;
    private long _askedAt;
    private volatile string? _trouble;

    /// <summary>While a slow target has not answered, its last answer counts.</summary>
    public async Task<HealthCheckResult> RunAsync(CancellationToken stop)
    {
        await AskIfDue().WaitAsync(Wait, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _trouble is { } line ? HealthCheckResult.Degraded(line) : HealthCheckResult.Healthy();
    }

    private Task AskIfDue()
    {
        lock (_lock)
        {
            var isOld = repository.Time.GetElapsedTime(_askedAt) > (_trouble is null ? GoodFor : BadFor);
            if (_asking is not null && !(isOld && _asking.IsCompleted))
                return _asking;
            _askedAt = repository.Time.GetTimestamp();
            return _asking = AskAsync();
        }
    }

    private async Task AskAsync() => _trouble = await repository.Target.WhyDeletedFilesStayAsync(end).ConfigureAwait(false);
}
