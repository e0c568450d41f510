using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using Actors.Broadcast;
using Actors.Hosting;
using Actors.Persistence;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Replication.Order;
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

    /// <summary>An empty payload is a gap. The stream ends without an exception.</summary>
    IAsyncEnumerable<ReadOnlyMemory<byte>> ListenAsync(long after, CancellationToken stop);
}

/// <summary>Starts a topic: as a member of its broadcast group on a node, and through gateways on a client.</summary>
/// <param name="all">The topics of the process. They share its memory.</param>
/// <param name="retention">Null for the bound of erasures.</param>
internal sealed class TopicFeature(string name, Type messages, IReadOnlyCollection<TopicFeature> all, TimeSpan? retention) : NodeFeature
{
    private static readonly Counter<long> Gaps =
        new Meter("Actors").CreateCounter<long>("actors.topic.gaps", description: "The gaps that the listeners of a topic have got");

    private readonly TaskCompletionSource<ITopicEnd> _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ILoggingAdapter? _log;

    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Persistence, Start)];

    public Type Messages => messages;

    public Task<ITopicEnd> Started => _started.Task;

    /// <inheritdoc cref="ITopicEnd.Present"/>
    public long Present => Started.IsCompletedSuccessfully ? Started.Result.Present : ITopicEnd.Unknown;

    /// <summary>Null on a client, and before the start.</summary>
    public NodeTopic? OnNode { get; private set; }

    /// <inheritdoc cref="OnNode"/>
    public TopicRetention? Retention { get; private set; }

    /// <inheritdoc cref="ITopicEnd.ListenAsync"/>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ListenAsync(long after, [EnumeratorCancellation] CancellationToken stop)
    {
        await ((Task)Started).WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (stop.IsCancellationRequested)
            yield break;
        var end = await Started.ConfigureAwait(false);
        await foreach (var payload in end.ListenAsync(after, stop).ConfigureAwait(false))
            yield return payload;
    }

    public void CountGap() => Gaps.Add(1, new KeyValuePair<string, object?>("topic", name));

    /// <summary>Only the first call writes a line.</summary>
    public void WarnOfUnreadable(Exception cause) =>
        Interlocked.Exchange(ref _log, null)?.Warning("the listeners of '{0}' get a gap in place of a message: {1}", name, cause.Message);

    private void Start(HostParts parts)
    {
        var isDeclared = parts.Declarations.Types.Any(each => each.Type.IsAssignableTo(messages));
        if (!isDeclared && messages != typeof(string))
            throw new ConfigurationException($"the topic '{name}': {StoredOnlyJson.Unnamed(messages)}");
        _log = Logging.GetLogger(parts.System, typeof(TopicFeature));
        var node = parts.Host.Node;
        var timeout = RegionClient.TimeoutOf(parts.System);
        if (parts.Plan.Kind is NodeKind.Client)
        {
            var bufferBytes = node.Memory!.DeliveriesOf(all.Count);
            _started.SetResult(new ClientTopic(parts.Router, name, bufferBytes, timeout, node.Jobs));
            return;
        }

        // The buffer holds the same bytes as the member does, and no copies.
        var broadcast = (BroadcastHandle)parts.Disk.Broadcast;
        var group = broadcast.Group(name);
        var id = group.Settings.Id;
        var deliveries = broadcast.CounterOf(id);
        var hasLog = group.Settings.Spec.OrderedBy is Orderer.Log;
        var log = hasLog ? new KeptMessages(node.ClientOf(ReplicatedOrderer.NameFor(id)), node.Id, node.Time) : null;
        Retention = new TopicRetention(name, retention ?? ErasureBound.In(parts.System.Settings.Config).Limit, log, deliveries, node.Time);
        Retention.Start(node.Jobs);
        OnNode = new NodeTopic(group, broadcast.BufferBytesOf(id), timeout, node.Jobs, expired: () => hasLog ? deliveries.Expired : 0)
        {
            Gate = parts.Plan.ContractGate!,
        };
        _started.SetResult(OnNode);
    }
}
