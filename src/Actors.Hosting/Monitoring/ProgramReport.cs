namespace Actors.Hosting.Monitoring;

/// <summary>What the program of a member declares. It does not change after <paramref name="IsAdmitted"/> has become true.</summary>
/// <param name="Application">The name of the entry assembly.</param>
/// <param name="Version">See <see cref="ProgramVersions.Application"/>.</param>
/// <param name="TypeNames">The names of its messages, events and snapshots.</param>
/// <param name="IsAdmitted">False while its shard regions wait for the comparison of the numbers of shards.</param>
internal sealed record ProgramReport(
    string Application, string Version, IReadOnlyList<string> TypeNames, IReadOnlyList<EntityReport> Entities, bool IsAdmitted);

/// <param name="Name">The name of the shard region.</param>
/// <param name="Coordinator">Null when the member only routes messages.</param>
internal sealed record EntityReport(string Name, int Shards, CoordinatorReport? Coordinator);

/// <summary>The settings of a shard region that its coordinator depends on.</summary>
/// <param name="Role">Empty for all members.</param>
/// <param name="StateStore">The name of a <c>StateStoreMode</c>.</param>
/// <param name="RememberStore">The name of a <c>RememberEntitiesStore</c>; empty when entities are not remembered.</param>
/// <param name="Plugins">The ids of the journal and the snapshot store; null when the coordinator uses none.</param>
/// <param name="HasLease">True when its singleton needs a lease of Akka.Coordination.</param>
internal sealed record CoordinatorReport(string Role, string StateStore, string RememberStore, PluginIds? Plugins, bool HasLease);

internal sealed record PluginIds(string Journal, string SnapshotStore);
