using Akka.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Node.Edge;

/// <summary>Gives a running edge its renewed certificate. The old one stays in use while the files do not fit together.</summary>
internal sealed class CertificateRenewal(EdgeSettings settings, ILogger<CertificateRenewal> log) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval);
        for (string? told = null; settings.Certificate is { } present && await timer.WaitForNextTickAsync(stoppingToken);)
        {
            try
            {
                (settings.Certificate, told) = (present.Renewed(), null);
            }
            catch (ConfigurationException e)
            {
                if (e.Message != told)
                    log.LogWarning("the earlier certificate stays in use: {Reason}", e.Message);
                told = e.Message;
            }
        }
    }
}
