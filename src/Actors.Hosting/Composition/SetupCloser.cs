using Akka.Hosting;
using Microsoft.Extensions.Hosting;

namespace Actors.Hosting;

/// <summary>Releases the port and the data folder at the disposal of a host, if its actor system could not start.</summary>
/// <remarks>It is a hosted service because a host creates all of those before it starts the first.</remarks>
internal sealed class SetupCloser(AkkaConfigurationBuilder? akka = null) : IHostedService, IDisposable
{
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose()
    {
        foreach (var node in akka is null ? [] : NodePlan.Of(akka).Features.OfType<DiskNodeFeature>())
            node.Resources.Release();
    }
}
