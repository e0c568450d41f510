using Actors.Hosting.Monitoring;
using Actors.Replication;
using Akka.Actor;

namespace Actors.Hosting.Journals;

/// <summary>What the status and the HTTP API need of Actors.Persistence, which is built on top of them.</summary>
internal interface IJournalFeature
{
    /// <summary>A restored copy of a journal needs it.</summary>
    Func<IStateMachine> Machine { get; }

    /// <summary>Null in an application without persistent actors.</summary>
    static IJournalFeature? Of(ActorSystem system) => NodePlan.Of(system).Find<IJournalFeature>();

    /// <summary>The journals that the node knows now.</summary>
    static IReadOnlyList<IJournalView> ViewsOf(ActorSystem system) => Of(system)?.FindViews(system) ?? [];

    IReadOnlyList<IJournalView> FindViews(ActorSystem system);

    Task<MemberReport?> ReportMemberAsync(ActorSystem system);

    SqlReport ReportSql(ActorSystem system);

    /// <summary>Null when this node has no import into that journal.</summary>
    /// <exception cref="Replication.Operations.OperationFailedException">One side cannot be read.</exception>
    Task<ImportVerification>? VerifyImport(ActorSystem system, string journal, CancellationToken stop);

    /// <summary>Null when this node has no such journal.</summary>
    /// <param name="confirmed">The number of the journal's events, as the operator has given it.</param>
    /// <exception cref="Replication.Operations.OperationFailedException">It is refused, or the group does not answer.</exception>
    Task<DiscardedImport>? DiscardImport(ActorSystem system, string journal, long? confirmed);
}
