using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Hosting;

namespace Actors;

/// <summary>Finds out whether a new shard region can deliver messages. That needs its coordinator, and so the Akka cluster.</summary>
internal static class RegionStart
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(1);

    public static async Task<string?> WhyWaitsAsync(ActorSystem system, Type entity, string name)
    {
        var isRegistered = ActorRegistry.For(system).TryGet(entity, out var region)
            && await IsRegisteredAsync(region).ConfigureAwait(false);
        return isRegistered ? null : $"the entities '{name}' wait for their coordinator in the Akka cluster";
    }

    // A region passes this question to its coordinator. Without one, it answers with no regions.
    private static async Task<bool> IsRegisteredAsync(IActorRef region)
    {
        try
        {
            return (await region.Ask<CurrentRegions>(GetCurrentRegions.Instance, Limit).ConfigureAwait(false)).Regions.Count > 0;
        }
        catch (AskTimeoutException)
        {
            return false;
        }
    }
}
