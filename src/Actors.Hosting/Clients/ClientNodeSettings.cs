using Actors.Replication;
using Actors.Storage;

namespace Actors.Hosting.Clients;

/// <summary>The checked settings of a client node.</summary>
internal sealed class ClientNodeSettings
{
    public required string Cluster { get; init; }

    public required UInt128? Id { get; init; }

    public required IReadOnlyList<NodeAddress> Seeds { get; init; }

    public required ClientSettings Client { get; init; }

    public required NodeIdentity? Tls { get; init; }

    public required bool Insecure { get; init; }

    public required MemoryBudget Memory { get; init; }

    /// <summary>The groups of the settings. The nodes with disks decide how they run.</summary>
    public required IReadOnlyList<string> Groups { get; init; }

    public required IReadOnlyList<string> Keyspaces { get; init; }

    /// <summary>See <see cref="NodeSettings.GroupKeys"/>.</summary>
    public required IReadOnlyDictionary<Type, KeyedGroup> GroupKeys { get; init; }
}
