using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Actors.Membership;
using Akka.Actor;

namespace Actors.Broadcast;

/// <summary>Starts the broadcast actor of a node, and gives the application its groups.</summary>
internal sealed class BroadcastHandle : IBroadcast
{
    private readonly SortedDictionary<GroupId, IBroadcastGroup> _groups = [];

    private BroadcastHandle(NodeId node) => Node = node;

    public NodeId Node { get; }

    public IReadOnlyCollection<GroupId> Groups => _groups.Keys;

    /// <summary>Starts the node's actor. Returns the handle and the actor's ref.</summary>
    public static (BroadcastHandle Handle, IActorRef Node) Start(
        Func<Props, string, IActorRef> actorOf, BroadcastEnvironment environment, IReadOnlyList<BroadcastSettings> groups)
    {
        var node = actorOf(
            BroadcastNode.Props(environment, [.. groups.Where(group => group.Includes(environment.Node))]), BroadcastNode.Name);
        var handle = new BroadcastHandle(environment.Node);
        foreach (var group in groups)
        {
            handle._groups[group.Id] = group.Includes(environment.Node)
                ? new BroadcastGroup(group, message => node.Tell(new ForParticipant(group.Id, message), ActorRefs.NoSender))
                : new OutsideGroup(group, environment.Node);
        }

        return (handle, node);
    }

    public IBroadcastGroup Group(GroupId id)
    {
        if (_groups.TryGetValue(id, out var group))
            return group;
        BroadcastMetrics.Refused(default, "an unknown group");
        throw new KeyNotFoundException($"no broadcast group '{id}' is configured on {Node}; there are: {string.Join(", ", _groups.Keys)}");
    }

    private sealed class BroadcastGroup(BroadcastSettings settings, Action<object> participant) : IBroadcastGroup
    {
        private const int Buffered = 10_000;    // how many deliveries a slow reader may be behind

        public BroadcastSettings Settings => settings;

        public Task<(BroadcastResult Result, MessageId Id)> BroadcastAsync(ReadOnlyMemory<byte> payload)
        {
            var done = new TaskCompletionSource<(BroadcastResult, MessageId)>(TaskCreationOptions.RunContinuationsAsynchronously);
            participant(new BroadcastRequest(payload, (result, id) => done.TrySetResult((result, id))));
            return done.Task;
        }

        public Task<BroadcastView> MembersAsync()
        {
            var done = new TaskCompletionSource<BroadcastView>(TaskCreationOptions.RunContinuationsAsynchronously);
            participant(new AskMembers(view => done.TrySetResult(view)));
            return done.Task;
        }

        public Task<string> JoinAsync(NodeId node) => ChangeAsync(node, joins: true);

        public Task<string> RemoveAsync(NodeId node) => ChangeAsync(node, joins: false);

        private Task<string> ChangeAsync(NodeId node, bool joins)
        {
            var done = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
            participant(new ChangeMembers(node, joins, refusal => done.TrySetResult(refusal)));
            return done.Task;
        }

        public async IAsyncEnumerable<Delivered> ListenAsync(long? after, [EnumeratorCancellation] CancellationToken cancellation)
        {
            var channel = Channel.CreateBounded<Delivered>(new BoundedChannelOptions(Math.Max(Buffered, settings.DeliveredKept)) { SingleReader = true, SingleWriter = true });
            participant(new Listen(after, Take, (completeAfter, last) => channel.Writer.TryComplete(new NotKeptException(completeAfter, last))));
            try
            {
                await foreach (var delivered in channel.Reader.ReadAllAsync(cancellation).ConfigureAwait(false))
                    yield return delivered;
            }
            finally
            {
                channel.Writer.TryComplete();       // the next delivery finds the channel closed and ends the subscription
            }

            bool Take(Delivered delivered)
            {
                if (channel.Writer.TryWrite(delivered))
                    return true;
                channel.Writer.TryComplete(new NotKeptException(delivered.Position - 1, delivered.Position));       // the reader is too slow, and has not got this message
                return false;
            }
        }
    }
}
