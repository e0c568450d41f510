using Microsoft.Extensions.Hosting;

namespace Actors.Hosting;

/// <summary>Tells a program, after its host has stopped, to start the node again.</summary>
/// <remarks>
/// If a node was paused or cut off while most others restarted, it remains in an Akka cluster with a minority of the nodes. Akka never merges two clusters, and
/// an actor system that has left one cannot join another. So the host stops, and the node joins the others when the program starts it again. <c>actors node</c>
/// does that by itself.
/// </remarks>
internal sealed class NodeRestart
{
    private readonly IHostApplicationLifetime _host;

    internal NodeRestart(IHostApplicationLifetime host) => _host = host;

    /// <summary>True when the host stopped because the node must be started again.</summary>
    public bool IsNeeded { get; private set; }

    /// <summary>
    /// One line when the host stopped because the cluster refuses this process, such as a second one with a name; else null.
    /// </summary>
    public string? Refusal { get; private set; }

    internal void Refuse(string why)
    {
        Refusal = why;
        _host.ApplicationStarted.Register(_host.StopApplication);
    }

    /// <summary>Stops the host, unless it is stopping already.</summary>
    internal void Request()
    {
        if (_host.ApplicationStopping.IsCancellationRequested)
            return;
        IsNeeded = true;
        _host.StopApplication();
    }
}
