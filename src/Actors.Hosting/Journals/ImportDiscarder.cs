using Akka.Actor;
using Akka.Actor.Setup;

namespace Actors.Hosting.Journals;

/// <param name="Events">How many the journal had.</param>
internal sealed record DiscardedImport(long Events);

/// <summary>Lets the HTTP API discard an import. <c>WithReplicatedPersistence</c> adds this setup.</summary>
internal sealed class ImportDiscarder(Func<ActorSystem, string, long?, Task<DiscardedImport>?> discard) : Setup
{
    /// <summary>Null when this node has no such journal.</summary>
    /// <param name="confirmed">The number of the journal's events, as the operator has given it.</param>
    /// <exception cref="Replication.Operations.OperationFailedException">It is refused, or the group does not answer.</exception>
    public Task<DiscardedImport>? Start(ActorSystem system, string group, long? confirmed) => discard(system, group, confirmed);
}
