using Actors.Backups;
using Actors.Clustering;
using Actors.Replication;

namespace Actors.Hosting;

/// <summary>The feature that compares the contracts of the application with those of the cluster.</summary>
internal interface IComparesContracts
{
    ContractGate Gate { get; }

    /// <inheritdoc cref="NodeParts.WhyMisread"/>
    string? WhyMisread(IReadOnlyList<KeptContract> kept);

    /// <summary>Called for each value of a named type that the journal writes or reads. Most snapshots have no place.</summary>
    void NoteStored(string name, StoredIn place);

    /// <summary>Called for the JSON of each event or snapshot of a named type that is read.</summary>
    void NoteRead(string name, ReadOnlyMemory<byte> json);

    /// <summary>Refuses a value that was read without a member which a later release has added.</summary>
    /// <exception cref="Replication.Operations.OperationFailedException">The value must wait for a node with that release.</exception>
    void RequireWhole(object value);
}
