using Akka.Actor;
using Akka.Event;

namespace Actors.Persistence.Import;

/// <summary>Lets the SQL plugins of a process without <see cref="SqlImportOptions.Switch"/> work while the journal allows it.</summary>
/// <remarks>
/// Their actors are suspended otherwise, so requests wait in their mailboxes. Only an answer changes that, and a lost quorum does not.
/// A refused process keeps running, because the others need its replica to learn the phase, and the operator needs it for a discard.
/// </remarks>
internal sealed class SqlAdmission
{
    private readonly Lock _lock = new();
    private readonly List<IInternalActorRef> _plugins;
    private readonly string _group;
    private readonly ILoggingAdapter _log;
    private volatile Verdict _verdict;

    /// <summary>Holds the plugins. Create it before any persistent actor.</summary>
    public SqlAdmission(ActorSystem system, ImportPlan plan)
    {
        var persistence = Akka.Persistence.Persistence.Instance.Apply(system);
        _group = plan.Options.Group;
        _log = Logging.GetLogger(system, typeof(SqlAdmission));
        _plugins = [(IInternalActorRef)persistence.JournalFor(plan.Options.Source.Journal)];
        if (plan.HasSnapshots)
            _plugins.Add((IInternalActorRef)persistence.SnapshotStoreFor(plan.Options.Source.SnapshotStore));
        _plugins.ForEach(plugin => plugin.Suspend());
    }

    private enum Verdict
    {
        Unknown,
        Admitted,
        AwaitsSwitch,
        Refused,
    }

    public bool IsUnknown => _verdict is Verdict.Unknown;

    /// <summary>Null unless the journal has switched.</summary>
    public string? Refusal => _verdict is Verdict.Refused ? Obstacle : null;

    /// <summary>Why the plugins are held; null while they work.</summary>
    public string? Obstacle => _verdict switch
    {
        Verdict.Unknown => $"the actors wait until the journal '{_group}' says that it has not switched from SQL: start its nodes",
        Verdict.AwaitsSwitch => $"the actors wait while another process switches '{_group}' from SQL: give all processes the same Switch",
        Verdict.Refused => $"the journal '{_group}' has switched, so the actors must not use SQL: start with Switch = true, "
            + $"or run {ImportDiscard.CommandFor(_group)} if you have gone back to SQL",
        _ => null,
    };

    /// <summary>For a journal that does not exist yet. An answer of the journal wins.</summary>
    public void AdmitUnlessKnown()
    {
        lock (_lock)
        {
            if (IsUnknown)
                Become(Verdict.Admitted);
        }
    }

    /// <summary>Asks the journal, and acts on its answer.</summary>
    public async Task ReviewAsync(ImportTarget journal)
    {
        var layout = await journal.Client.LayoutAsync().ConfigureAwait(false);

        // The last comparison may be under way.
        var mayMeetSwitch = _verdict is not Verdict.Admitted;
        var state = mayMeetSwitch ? await journal.StateAsync().ConfigureAwait(false) : new ImportState { Phase = layout.Import };
        Become(state switch
        {
            { Phase: ImportPhase.Switched } => Verdict.Refused,
            { Phase: ImportPhase.Importing, OwnerSwitches: true } => Verdict.AwaitsSwitch,
            _ => Verdict.Admitted,
        });
    }

    private void Become(Verdict next)
    {
        lock (_lock)
        {
            if (next == _verdict)
                return;
            if (next is Verdict.Admitted)
                _plugins.ForEach(plugin => plugin.Resume());
            else if (_verdict is Verdict.Admitted)
                _plugins.ForEach(plugin => plugin.Suspend());
            _verdict = next;
            if (Refusal is { } refusal)
                _log.Error("{0}", refusal);
            else
                _log.Info("{0}", Obstacle ?? $"the journal '{_group}' has not switched, so the actors use SQL");
        }
    }
}
