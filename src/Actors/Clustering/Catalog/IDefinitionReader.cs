using Actors.Replication;
using Actors.Sharding;

namespace Actors.Clustering;

/// <summary>Turns the texts of a definition into checked settings. A fault is an <see cref="ArgumentException"/> with one line.</summary>
internal interface IDefinitionReader
{
    /// <summary>The settings of <see cref="ShardMaps.Group"/>, which starts with the first keyspace.</summary>
    GroupSettings Maps { get; }

    /// <summary>The group under its plain name.</summary>
    GroupSettings GroupOf(Definition definition);

    KeyspaceSettings KeyspaceOf(Definition definition);

    /// <summary>The value of <c>state-machine</c> for the full name of a type; null when the node has none.</summary>
    string? NameOf(string stateMachine) => null;

    /// <summary>As <see cref="NameOf"/>, for the state machine of a group, keyspace or journal that the program adds in its code.</summary>
    string? NameForCopyOf(string stateMachine) => null;

    /// <summary>True for the group of a projection of the program, also before the program has started it.</summary>
    bool AddsLater(string group) => false;

    /// <summary>True for the read model of a projection, and for the group that directs all projections.</summary>
    /// <param name="lastKey">The last key of the machine's state; empty without one.</param>
    bool IsOfProjection(string group, string stateMachine, byte[] lastKey) => false;
}
