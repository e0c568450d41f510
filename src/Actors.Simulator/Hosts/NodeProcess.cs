using System.Reflection;
using Akka.Actor;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors.Simulator;

/// <summary>One start of a node: one call of the application's <c>Main</c>.</summary>
internal sealed class NodeProcess(SimulatedCluster cluster, SimulatedNode node) : WorkOwner($"{node.Name}.{node.Starts}")
{
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _stopRequest = new();
    private volatile IHost? _host;
    private volatile ExtendedActorSystem? _system;
    private IHostApplicationLifetime? _lifetime;

    public Endpoint Endpoint => new(this, node.Address);

    public Task Ended => _ended.Task;

    public string WhyEnded { get; private set; } = "";

    /// <summary>Null before the host has started, and after the end.</summary>
    public IServiceProvider? Services => _system is null || IsDead ? null : _host?.Services;

    /// <summary>Null without a web server.</summary>
    public MemoryServer? Server { get; private set; }

    public bool IsStopping => _stopRequest.Task.IsCompleted || _lifetime?.ApplicationStopping.IsCancellationRequested is true;

    public void Start(TimeSpan delay) => Post(() => new Thread(RunMain) { Name = Name, IsBackground = true }.UnsafeStart(), delay);

    /// <summary>As SIGTERM.</summary>
    public void RequestStop() => Post(() => _stopRequest.TrySetResult());

    public override void Exit(string why) => Kill(why, losesSentFrames: false);

    public void Kill(string why, bool losesSentFrames)
    {
        if (IsDead)
            return;
        WhyEnded = why;
        cluster.RunLog.Write(Name, $"ends: {why}");
        IsDead = true;
        cluster.Network.Close(Endpoint, losesSentFrames);
        cluster.Context.Post(_ => _ended.TrySetResult(), state: null);
        if (cluster.HasVirtualTime)
            return;

        // Its threads continue for a moment, but reach no disk and no network.
        _ = Task.Run(() =>
        {
            _system?.Abort();
            _stopRequest.TrySetResult();
        });
    }

    private void RunMain()
    {
        HostCatcher.Begin(OnHostEvent);
        var main = (node.FrontEnd ?? cluster.Application).EntryPoint!;
        try
        {
            object[] arguments = main.GetParameters() is [] ? [] : [cluster.Setup.ArgumentsOf(node)];
            main.Invoke(obj: null, BindingFlags.DoNotWrapExceptions, binder: null, arguments, culture: null);
            Exit("Main has returned");
        }
        catch (Exception e) when (e is not RunEndedException)
        {
            Exit($"Main has thrown {e}");
        }
    }

    private void OnHostEvent(object? subject)
    {
        if (_host is not null)
            return;
        if (subject is IHostBuilder builder)
            cluster.Setup.Configure(builder, node, this);
        if (subject is not IHost host)
            return;
        _host = host;
        _lifetime = host.Services.GetRequiredService<IHostApplicationLifetime>();
        _stopRequest.Task.ContinueWith(_ => _lifetime.StopApplication(), TaskScheduler.Default);
        _lifetime.ApplicationStarted.Register(() =>
        {
            Server = host.Services.GetService<IServer>() as MemoryServer;
            _system = (ExtendedActorSystem)host.Services.GetRequiredService<ActorSystem>();
        });
    }
}
