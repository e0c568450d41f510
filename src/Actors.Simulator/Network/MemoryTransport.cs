using System.Diagnostics;
using System.Net.Sockets;
using Actors.Hosting;
using Actors.Timing;
using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Transport;

namespace Actors.Simulator;

/// <summary>The platform of a process in a <see cref="MemoryNetwork"/>.</summary>
internal sealed record MemoryPlatform : NodePlatform
{
    public MemoryPlatform(MemoryNetwork network, Endpoint at)
    {
        Network = network;
        At = at;
        Transport = $"{typeof(MemoryTransport).FullName}, Actors.Simulator";
        ConnectAsync = (to, cancellation) => network.ConnectAsync(at, to, cancellation);
        IsRefusedAsync = (to, timeout) => network.IsRefusedAsync(at, new NodeAddress(to.Host, to.Port ?? 0), timeout);
        Clock = Simulator.Machine.Current is null ? SystemClock.Instance : new VirtualClock();
    }

    public MemoryNetwork Network { get; }

    public Endpoint At { get; }

    private sealed class VirtualClock : IClock
    {
        private readonly Stopwatch _time = Stopwatch.StartNew();

        public TimeSpan Elapsed => _time.Elapsed;

        public DateTimeOffset UtcNow => DateTimeOffset.UtcNow;
    }
}

/// <summary>The transport of Akka.Remote on a <see cref="MemoryPlatform"/>.</summary>
internal sealed class MemoryTransport : Transport
{
    private readonly MemoryPlatform _platform;

    public MemoryTransport(ActorSystem system, Config config)
    {
        _platform = (MemoryPlatform)HostParts.Of(system).Plan.Platform;
        System = system;
        Config = config;
        SchemeIdentifier = "tcp";
        MaximumPayloadBytes = config.GetByteSize("maximum-frame-size") ?? 0;
    }

    public override bool IsResponsibleFor(Address remote) => true;

    public override Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        var akka = new TaskCompletionSource<IAssociationEventListener>(TaskCreationOptions.RunContinuationsAsynchronously);
        _platform.Network.Listen(_platform.At, System.Name, akka.Task);
        return Task.FromResult((_platform.At.AddressIn(System.Name), akka));
    }

    public override async Task<AssociationHandle> Associate(Address remoteAddress)
    {
        using var limit = new CancellationTokenSource(Config.GetTimeSpan("connection-timeout"));
        try
        {
            var to = new NodeAddress(remoteAddress.Host, remoteAddress.Port ?? 0);
            return await _platform.Network.ConnectAsync(_platform.At, to, limit.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            throw new InvalidAssociationException($"cannot connect to {remoteAddress}: {(e is SocketException ? e.Message : "no answer")}");
        }
    }

    public override Task<bool> Shutdown()
    {
        _platform.Network.Close(_platform.At, losesSentFrames: false);
        return Task.FromResult(true);
    }
}
