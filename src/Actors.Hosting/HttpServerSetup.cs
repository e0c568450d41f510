using Akka.Actor;
using Akka.Actor.Setup;

namespace Actors.Hosting;

/// <summary>Says that the application serves the HTTP API on a port of its own.</summary>
/// <param name="prepare">Runs before the replicas start, so that the server records their first metrics.</param>
internal sealed class HttpServerSetup(Action<ActorSystem, NodeSettings> prepare) : Setup
{
    public void Prepare(ActorSystem system, NodeSettings settings) => prepare(system, settings);
}
