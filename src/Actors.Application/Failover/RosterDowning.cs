using Akka.Actor;
using Akka.Cluster;

namespace Actors.Persistence.Failover;

/// <summary>Takes the place of the application's downing provider, so that its resolver runs only while the roster cannot decide.</summary>
internal sealed class RosterDowning(ActorSystem system, Cluster cluster) : IDowningProvider
{
    /// <summary>Keeps the application's value of <c>downing-provider-class</c>.</summary>
    public const string ResolverKey = "akka.cluster.wrapped-downing-provider-class";

    private IActorRef? _resolver;

    public IDowningProvider Resolver { get; } = system.Settings.Config.GetString(ResolverKey) is { Length: > 0 } type
        ? (IDowningProvider)Activator.CreateInstance(Type.GetType(type, throwOnError: true)!, system, cluster)!
        : new NoDowning(system, cluster);

    /// <summary>Safety needs none. But a coordinator's write waits 5 s if it overtakes the removal on its way to the replicator.</summary>
    public TimeSpan DownRemovalMargin => TimeSpan.FromMilliseconds(30);

    public Props? DowningActorProps => null;

    public void RunResolver(bool isNeeded)
    {
        if (isNeeded && _resolver is null && Resolver.DowningActorProps is { } props)
        {
            var placed = props.Dispatcher == Deploy.NoDispatcherGiven ? props.WithDispatcher(cluster.Settings.UseDispatcher) : props;
            _resolver = ((ExtendedActorSystem)system).SystemActorOf(placed);
        }
        else if (!isNeeded && _resolver is not null)
        {
            system.Stop(_resolver);
            _resolver = null;
        }
    }
}
