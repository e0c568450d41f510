using System.Collections.Concurrent;
using Actors.Hosting;
using Actors.Hosting.Configuration;
using Actors.Hosting.Projections;
using Actors.Membership;
using Actors.Persistence.Members;
using Actors.Replication;
using Actors.Replication.Operations;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Persistence.Query;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Persistence.Projections;

/// <summary>The projections of one actor system.</summary>
/// <param name="decoderOf">Makes the decoder for the events of one class of entities.</param>
internal sealed class HostedProjections(
    ExtendedActorSystem system, IHostedNode host, IServiceProvider services, PersistenceGroups journals, JournalCodecs codecs,
    ErasureRoles erasures, NodeLifecycle lifecycle, SkipGuard skips, Func<Source, Type, EntityEventDecoder> decoderOf)
{
    private readonly Dictionary<string, IReplicatedGroup> _groups = [];
    private readonly ConcurrentDictionary<string, ProjectionParts> _started = [];
    private readonly string _clientName = $"client-{Random.Shared.Next():x8}";

    public IReplicatedGroup Control => GroupOf<ProjectionControl>(ProjectionControl.Group.Value);

    public IReplicatedGroup GroupOf<T>(string name)
    {
        lock (_groups)
            return _groups.GetValueOrDefault(name) ?? (_groups[name] = FindOrAdd<T>(new GroupId(name)));
    }

    public ProjectionParts PartsOf(string name) => _started.GetValueOrDefault(name)
        ?? throw new KeyNotFoundException($"this node has no projection '{name}'; {Nearest.Hint(name, [.. _started.Keys.Order()])}");

    public void Start<T>(string name, string nameInCode, Source source, ProjectionSettings settings) where T : IProjection
    {
        if (_started.ContainsKey(name) || _started.ContainsKey(nameInCode))
            throw new ConfigurationException($"the projection '{nameInCode}' appears twice: give each its own name");
        var plugins = new PluginSettings(system.Settings.Config);
        if (!plugins.Ids.Contains(source.Plugin))
        {
            throw new ConfigurationException(
                $"projection '{name}': {source.Plugin} is no replicated journal: check the id of the plugin");
        }

        var projection = Create<T>();
        var ofEntities = ProjectionForm.Of(typeof(T)).Entity is { } entity ? decoderOf(source, entity) : null;
        var worker = new ProjectionWorker(new ProjectionParts
        {
            Name = name,
            Node = host.Node.Id.IsNone ? _clientName : host.Node.Id.Value,
            Source = source,
            Settings = settings,
            Control = Control,
            Target = projection.TargetIn(projection is IStateMachine ? GroupOf<T>(name) : Control),
            Journal = journals.DataOf(source.Plugin).Settled,
            FindJournal = journals.DataOf(source.Plugin).FindAsync,
            KeepsDeletedEventsFor = plugins.KeepsDeletedEventsFor(source.Plugin),
            NewsOf = journals.NewsOf,
            Decode = ofEntities is null ? PlainDecoder(name, source, settings) : ofEntities.Decode,
            FindForeignAsync = ofEntities is null ? ProjectionParts.ReadsAll : ofEntities.FindForeignAsync,
            SkipObstacle = unreadable => skips.Obstacle(unreadable.TypeName),
            Time = host.Node.Time,
            Random = Random.Shared,
            Log = Logging.GetLogger(system, typeof(T)),
        }, journals.Jobs);
        _started[name] = worker.Parts;
        _started[nameInCode] = worker.Parts;
        if (projection is not IStateMachine && DesignTimeTools.Of(services) is not null)
            return;     // it would write to the real database
        worker.Start();
        host.Projections?.Add(name);
        ProjectionMeter.Observe(worker, journals.Jobs.Stopping);
        lifecycle.OnStop(NodeStage.Active, $"projection-{name}", worker.LeaveAsync);
    }

    // In a roll-out, the next version of the projection must hear of an erasure. So the slice waits, and moves to another node.
    private DecodeEvent PlainDecoder(string name, Source source, ProjectionSettings settings)
    {
        var decoder = codecs.DecoderOf(source.Plugin);
        if (settings.ReadsErasures)
        {
            return (stored, content, offset) => ErasureMark.Is(content)
                ? [new EventEnvelope(offset, stored.Id, stored.Number, new EntityErased(), PayloadCodec.TimestampOf(content), tags: [])]
                : decoder.Decode(stored, content, offset);
        }

        return (stored, content, offset) => ErasureMark.Is(content) && erasures.FindReader(name) is { } reader
            ? throw new OperationFailedException(Outcome.Unavailable, $"this node would pass over an erasure, which {reader} asks for")
            : decoder.Decode(stored, content, offset);
    }

    private IReplicatedGroup FindOrAdd<T>(GroupId id) => host.Node.DescriptorOf(id)?.MachineType switch
    {
        null => host.AddGroup(id, id.Value, () => (IStateMachine)Create<T>()!, same => same),
        var type when type.IsAssignableTo(typeof(T)) => host.Node.Connect(id),
        var other => throw new ConfigurationException(
            $"group '{id}' has the state machine {other.Name}, but a projection needs it for {typeof(T).Name}: rename one"),
    };

    public T Create<T>() => ActivatorUtilities.CreateInstance<T>(services);
}
