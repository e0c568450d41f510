using Actors.Replication;

namespace Actors.Hosting;

/// <summary>A group that a feature adds to the running node. The services find it by its state machine or name.</summary>
/// <param name="Create">Makes an instance of <paramref name="Machine"/>.</param>
internal sealed record FeatureGroup(string Name, Type Machine, Func<object> Create, Func<IReplicatedGroup> Connect);
