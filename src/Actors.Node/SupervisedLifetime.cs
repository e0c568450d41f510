using Actors.Hosting;
using Actors.Node.Platform;
using Microsoft.Extensions.Hosting;

namespace Actors.Node;

/// <summary>Leaves the end of a node to its <see cref="Supervisor"/>.</summary>
/// <remarks>Ctrl-C and the end of a terminal reach all processes at once. The nodes ignore them, and the supervisor stops them.</remarks>
internal sealed class SupervisedLifetime : IHostLifetime, IDisposable
{
    private readonly Signals _ignored = Signals.Ignore(Signal.Interrupt, Signal.HangUp);
    private readonly Signals _stopping;
    private readonly IHostApplicationLifetime _application;

    public SupervisedLifetime(IHostApplicationLifetime application)
    {
        _application = application;
        _stopping = Signals.Handle(application.StopApplication, Signal.Terminate);
    }

    public Task WaitForStartAsync(CancellationToken cancellationToken)
    {
        Supervisor.Follow(_application);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose()
    {
        _ignored.Dispose();
        _stopping.Dispose();
    }
}
