using Actors.Calls;
using Actors.EntityRuntime;
using Akka.Actor;
using Akka.Event;

namespace Actors;

/// <summary>What all entities of one region on one node share.</summary>
/// <param name="className">The name of the entities' class.</param>
internal sealed class EntityType(ExtendedActorSystem system, string className, MessageCheck check)
{
    public PortableReplies Replies { get; } = new(check);

    /// <summary>Null for ordinary actors.</summary>
    public EntityHost? Host { get; init; }

    public IScheduler Scheduler => system.Scheduler;

    public bool IsShuttingDown => CoordinatedShutdown.Get(system).ShutdownReason is not null;

    public ILoggingAdapter Log { get; } = Logging.GetLogger(system, typeof(EntityRef));

    public TimeSpan HandOffTime { get; } = system.Settings.Config.GetTimeSpan("akka.cluster.sharding.handoff-timeout");

    /// <summary>Null when Akka's shards passivate the entities, or nobody does.</summary>
    public Passivator? Passivator { get; init; }

    /// <inheritdoc cref="IPassivatable.IdleTime"/>
    public TimeSpan? IdleTime { get; init; }

    /// <summary>Null for ordinary actors, and without direct calls.</summary>
    public RegionShortcut? Shortcut { get; set; }

    public object StopMessage { get; init; } = StopEntity.Request;

    /// <summary>Gets the first persistence id of an ordinary actor that shows its format.</summary>
    public Action<string>? OnIdFormat { get; set; }

    public void NoteIds(string persistenceId, string id)
    {
        if (OnIdFormat is not { } note || persistenceId.Split(id) is not [var prefix, var suffix])
            return;
        OnIdFormat = null;
        note(prefix + PersistenceIdAttribute.Placeholder + suffix);
    }

    public static string NameOf(string className, string id) => $"{className} '{id.ReplaceLineEndings(" ")}'";

    public string NameOf(string id) => NameOf(className, id);
}
