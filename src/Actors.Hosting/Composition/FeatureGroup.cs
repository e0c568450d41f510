using Actors.Replication;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Hosting;

namespace Actors.Hosting;

/// <summary>A group that a feature adds after <c>WithReplication</c>. The services find it by its state machine or name.</summary>
/// <param name="Create">Makes an instance of <paramref name="Machine"/>.</param>
internal sealed record FeatureGroup(
    string Name, Type Machine, Func<ActorSystem, object> Create, Func<ActorSystem, IReplicatedGroup> Connect)
{
    public static List<FeatureGroup> AllOf(ActorSystem system) => system.Settings.Setup.Get<Added>().GetOrElse(new Added()).Groups;

    public void AddTo(AkkaConfigurationBuilder builder)
    {
        if (builder.Setups.OfType<Added>().FirstOrDefault() is not { } added)
            builder.AddSetup(added = new Added());
        added.Groups.Add(this);
    }

    private sealed class Added : Setup
    {
        public List<FeatureGroup> Groups { get; } = [];
    }
}
