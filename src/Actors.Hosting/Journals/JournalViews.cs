using Actors.Replication;
using Akka.Actor;
using Akka.Actor.Setup;

namespace Actors.Hosting.Journals;

/// <summary>Tells the HTTP API where the journals of an actor system are. <c>WithReplicatedPersistence</c> adds this setup.</summary>
internal sealed class JournalViews(Func<ActorSystem, IReadOnlyList<IJournalView>> find, Func<IStateMachine> machine) : Setup
{
    private readonly Func<ActorSystem, IReadOnlyList<IJournalView>> _find = find;
    private readonly Func<IStateMachine> _machine = machine;

    /// <summary>The journal's state machine, if the application has persistent actors. A restored copy of a journal needs it.</summary>
    public static IEnumerable<Func<IStateMachine>> MachinesOf(ActorSystem system) =>
        system.Settings.Setup.Get<JournalViews>() is { HasValue: true } setup ? [setup.Value._machine] : [];

    /// <summary>The journals that the node knows now. None in an application without persistent actors.</summary>
    public static IReadOnlyList<IJournalView> Of(ActorSystem system)
        => system.Settings.Setup.Get<JournalViews>() is { HasValue: true } setup ? setup.Value._find(system) : [];
}
