namespace Actors.Hosting.Monitoring;

/// <summary>What a process says about Akka.Persistence.Sql.</summary>
/// <param name="Plugins">The ids of the journals and snapshot stores with which it can write to a database.</param>
internal sealed record SqlReport(IReadOnlyList<string> Plugins, IReadOnlyList<ImportReport> Imports);

/// <summary>An import from SQL, as one process sees it.</summary>
/// <param name="Journal">The group that gets the rows.</param>
/// <param name="State">A word of <see cref="ImportStates"/>.</param>
/// <param name="Runs">True on the process that does the work.</param>
/// <param name="Events">The imported events.</param>
/// <param name="LagSeconds">How far the copy is behind the database. Null until this node has caught up with it.</param>
/// <param name="Trouble">Why the import does not get further; empty while it does.</param>
/// <param name="Lines">All of it for a person.</param>
internal sealed record ImportReport(
    string Journal, string State, bool Runs, long Events, double? LagSeconds, string Trouble, IReadOnlyList<string> Lines);

internal static class ImportStates
{
    public const string Copying = "copying";
    public const string Comparing = "comparing";

    /// <summary>The import follows the database, and the switch will be short.</summary>
    public const string Ready = "ready";

    public const string Switching = "switching";
    public const string Switched = "switched";

    /// <summary>Somebody has written to the database after the switch.</summary>
    public const string Diverged = "diverged";

    /// <summary>The actors of a process wait until the journal says that they may use SQL.</summary>
    public const string Waiting = "waiting";

    /// <summary>The journal has switched, and a process was started without the switch.</summary>
    public const string Refused = "refused";

    /// <summary>The journal has stored an import that this process lacks.</summary>
    public const string Unfinished = "unfinished";
}
