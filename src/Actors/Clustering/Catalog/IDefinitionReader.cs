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
}
