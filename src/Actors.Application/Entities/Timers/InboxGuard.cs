using Actors.Hosting;
using Actors.Hosting.Configuration;
using Actors.Persistence.EntityStore;
using Akka.Actor;
using Akka.Configuration;

namespace Actors.EntityRuntime;

/// <summary>A parcel that runs with a mark.</summary>
internal sealed record MarkedRun(EntityJournal Journal, ParcelMark Mark)
{
    public Task<MarkResult> MarkAsync() => Journal.MarkAsync(Mark);

    public Task UnmarkAsync() => Journal.MarkAsync(Mark with { HasSurvived = true });
}

/// <summary>Protects a process from a parcel that kills it. Suspects run one at a time, so a death leaves a mark on only one.</summary>
/// <remarks>An entity does not wait here, because the running handler may ask it. It is woken to try again.</remarks>
internal sealed class InboxGuard(ExtendedActorSystem system, UncleanStops uncleanStops)
{
    public const string PauseSetting = $"actors.{PauseKey}";

    private const string PauseKey = "pause-inboxes";

    private readonly Lock _lock = new();
    private readonly Queue<IActorRef> _line = [];
    private readonly HashSet<IActorRef> _inLine = [];
    private MarkedRun? _running;
    private bool _isStopping;

    /// <summary>True when this process runs no parcel.</summary>
    public bool IsPaused { get; } = IsPausedIn(system.Settings.Config);

    /// <summary>See <see cref="ParcelMark.Process"/>.</summary>
    public long Process => Akka.Cluster.Cluster.Get(system).SelfUniqueAddress.Uid;

    /// <exception cref="ConfigurationException">The setting is neither on nor off.</exception>
    public static bool IsPausedIn(Config config) =>
        config.HasPath(PauseSetting) && SettingsBlock.Of(config, "actors").Switch(PauseKey, otherwise: false);

    public void Start(NodeLifecycle lifecycle)
    {
        uncleanStops.Subscribe();
        lifecycle.OnStop(NodeStage.Application, "unmark-parcel", StopAsync);
    }

    /// <summary>True when a process may have died in the handler of this parcel.</summary>
    public bool IsSuspect(InboxItem item) => uncleanStops.MayHaveHappenedAfter(item.Row.Time);

    /// <summary>False while another suspect runs. The entity then gets a <see cref="WakeEntity"/> later.</summary>
    public bool TryEnter(MarkedRun run, IActorRef entity)
    {
        lock (_lock)
        {
            if (_running is null && !_isStopping)
            {
                _running = run;
                return true;
            }

            if (_inLine.Add(entity))
                _line.Enqueue(entity);
            return false;
        }
    }

    // If the next entity has stopped meanwhile, the feed wakes the others.
    public void Exit()
    {
        IActorRef? next;
        lock (_lock)
        {
            _running = null;
            if (_line.TryDequeue(out next))
                _inLine.Remove(next);
        }

        next?.Tell(WakeEntity.Instance, ActorRefs.NoSender);
    }

    // A graceful shutdown or an eviction may end the process during a slow handler. That is not the parcel's fault.
    private async Task StopAsync()
    {
        MarkedRun? running;
        lock (_lock)
        {
            _isStopping = true;
            running = _running;
        }

        if (running is not null)
            await running.UnmarkAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
