using Actors.Hosting.Projections;
using Actors.Replication;

namespace Actors.Persistence;

/// <summary>The state machines of this package, by the names with which client nodes ask for their groups.</summary>
internal static class PersistenceMachines
{
    public const string Journal = "journal";
    public const string Leases = LeaseMachine.Name;

    public static IReadOnlyDictionary<string, Func<IStateMachine>> All { get; } = new Dictionary<string, Func<IStateMachine>>
    {
        [Journal] = () => new JournalMachine(),
        [Leases] = () => new LeaseMachine(),
        [ProjectionControl.Group.Value] = () => new ProjectionControl(),
    };
}
