using Actors.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Internal;

namespace Actors;

/// <summary>Holds the log line "Application started" back until the cluster has admitted the process.</summary>
/// <remarks>The start does not wait. Only the <see cref="ConsoleLifetime"/>, which writes that line, gets this view of the host.</remarks>
internal sealed class StartAnnouncement : IHostApplicationLifetime, IDisposable
{
    /// <summary>A process is admitted only with a quorum, and a script may wait for the line before it starts the next node.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);

    private readonly IHostApplicationLifetime _host;
    private readonly CancellationTokenSource _announced = new();

    /// <param name="process">Called after the start, when the node exists.</param>
    public StartAnnouncement(IHostApplicationLifetime host, Func<RefusedProcess> process)
    {
        _host = host;
        host.ApplicationStarted.Register(() => _ = AnnounceAsync(process()));
    }

    public CancellationToken ApplicationStarted => _announced.Token;

    public CancellationToken ApplicationStopping => _host.ApplicationStopping;

    public CancellationToken ApplicationStopped => _host.ApplicationStopped;

    /// <summary>The services must have the <see cref="RefusedProcess"/>.</summary>
    public static void AddTo(IServiceCollection services)
    {
        var lifetime = services.LastOrDefault(service => service.ServiceType == typeof(IHostLifetime));
        if (lifetime?.ImplementationType != typeof(ConsoleLifetime))
            return;
        services.AddSingleton(
            all => new StartAnnouncement(all.GetRequiredService<IHostApplicationLifetime>(), all.GetRequiredService<RefusedProcess>));
        services[services.IndexOf(lifetime)] = ServiceDescriptor.Singleton<IHostLifetime>(
            all => ActivatorUtilities.CreateInstance<ConsoleLifetime>(all, all.GetRequiredService<StartAnnouncement>()));
    }

    public void StopApplication() => _host.StopApplication();

    public void Dispose() => _announced.Dispose();

    private async Task AnnounceAsync(RefusedProcess process)
    {
        for (var waited = TimeSpan.Zero; process.IsUndecided && waited < Limit; waited += Interval)
            await Task.Delay(Interval, ApplicationStopping).ConfigureAwait(false);
        if (process.Reason is null)
            await _announced.CancelAsync().ConfigureAwait(false);
    }
}
