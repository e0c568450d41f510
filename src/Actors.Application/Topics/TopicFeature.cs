using Actors.Broadcast;
using Actors.Gateways;
using Actors.Hosting;
using Actors.Hosting.NamedTypes;
using Actors.Replication;
using Actors.Replication.Operations;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace Actors;

/// <summary>One process's end of a topic.</summary>
internal interface ITopicEnd
{
    /// <summary>In place of a cursor: the process does not know yet where the topic stands.</summary>
    const long Unknown = -1;

    /// <summary>The cursor after which a new listener begins.</summary>
    long Present { get; }

    /// <exception cref="OperationFailedException">It was not sent, or with the outcome Unknown, perhaps.</exception>
    Task PublishAsync(ReadOnlyMemory<byte> payload, CancellationToken cancellation);

    /// <summary>An empty payload is a gap.</summary>
    IAsyncEnumerable<ReadOnlyMemory<byte>> ListenAsync(long after, CancellationToken cancellation);
}

/// <summary>Starts a topic: as a member of its broadcast group on a node, and through gateways on a client.</summary>
internal sealed class TopicFeature(string name, Type messages) : NodeFeature
{
    private readonly TaskCompletionSource<ITopicEnd> _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ILoggingAdapter? _log;

    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Persistence, Start)];

    public Type Messages => messages;

    public Task<ITopicEnd> Started => _started.Task;

    /// <inheritdoc cref="ITopicEnd.Present"/>
    public long Present => Started.IsCompletedSuccessfully ? Started.Result.Present : ITopicEnd.Unknown;

    /// <summary>Null on a client, and before the start.</summary>
    public NodeTopic? OnNode { get; private set; }

    /// <summary>Only the first call writes a line.</summary>
    public void WarnOfUnreadable(Exception cause) =>
        Interlocked.Exchange(ref _log, null)?.Warning("the listeners of '{0}' get a gap in place of a message: {1}", name, cause.Message);

    private void Start(ExtendedActorSystem system)
    {
        var isDeclared = system.Settings.Setup.Get<Declarations>().Value.Types.Any(each => each.Type.IsAssignableTo(messages));
        if (!isDeclared && messages != typeof(string))
            throw new ConfigurationException($"the topic '{name}': {StoredOnlyJson.Unnamed(messages)}");
        _log = Logging.GetLogger(system, typeof(TopicFeature));
        var jobs = IHostedNode.Of(system).Node.Jobs;
        var timeout = RegionClient.TimeoutOf(system);
        if (NodePlan.Of(system).Kind is NodeKind.Client)
        {
            _started.SetResult(new ClientTopic(GatewayRouter.Of(system), name, timeout, jobs));
            return;
        }

        OnNode = new NodeTopic(ReplicationExtension.Of(system).Broadcast.Group(name), timeout, jobs);
        _started.SetResult(OnNode);
    }
}
