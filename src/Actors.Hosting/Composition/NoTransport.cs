using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Transport;

namespace Actors.Hosting;

/// <summary>Gives Akka.Remote an address without a socket. That is enough for an Akka cluster with one member.</summary>
internal sealed class NoTransport : Transport
{
    public static readonly string ClassName = $"{typeof(NoTransport).FullName}, Actors.Hosting";
    public static readonly string Hocon = $"akka.remote.dot-netty.tcp.transport-class = \"{ClassName}\"";

    public NoTransport(ActorSystem system, Config config) =>
        (System, Config, SchemeIdentifier, MaximumPayloadBytes) = (system, config, "tcp", config.GetByteSize("maximum-frame-size") ?? 0);

    public override Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen() =>
        Task.FromResult((new Address("tcp", System.Name, "127.0.0.1", 1), new TaskCompletionSource<IAssociationEventListener>()));

    public override bool IsResponsibleFor(Address remote) => true;

    public override Task<AssociationHandle> Associate(Address remoteAddress) =>
        Task.FromException<AssociationHandle>(new InvalidAssociationException($"a node in memory has no network to reach {remoteAddress}"));

    public override Task<bool> Shutdown() => Task.FromResult(true);
}
