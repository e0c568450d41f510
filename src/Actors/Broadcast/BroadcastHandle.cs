using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Actors.Membership;
using Actors.Timing;
using Akka.Actor;

namespace Actors.Broadcast;

/// <summary>Starts the broadcast actor of a node, and gives the application its groups.</summary>
internal sealed class BroadcastHandle : IBroadcast
{
    private const string NotChanged = "the actor system has ended, so the members were not changed";
    private const string MayBeChanged = "the actor system has ended, and the members may have been changed";

    private readonly SortedDictionary<GroupId, IBroadcastGroup> _groups = [];
    private readonly BroadcastEnvironment _environment;
    private readonly IActorRef _node;

    private BroadcastHandle(BroadcastEnvironment environment, IActorRef node) => (_environment, _node) = (environment, node);

    public NodeId Node => _environment.Node;

    public IReadOnlyCollection<GroupId> Groups => _groups.Keys;

    /// <summary>Starts the node's actor. Returns the handle and the actor's ref.</summary>
    public static (BroadcastHandle Handle, IActorRef Node) Start(
        Func<Props, string, IActorRef> actorOf, BroadcastEnvironment environment, IReadOnlyList<BroadcastSettings> groups)
    {
        var node = actorOf(
            BroadcastNode.Props(environment, [.. groups.Where(group => group.Includes(environment.Node))]), BroadcastNode.Name);
        var handle = new BroadcastHandle(environment, node);
        foreach (var group in groups)
        {
            handle._groups[group.Id] = group.Includes(environment.Node)
                ? new BroadcastGroup(group, message => handle.Tell(group.Id, message), environment)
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

    /// <summary>Why this node cannot deliver the messages of a group, and what helps. Null when it knows no reason.</summary>
    /// <remarks>A group that a log orders is stuck when that log is, which reports it like each replicated group.</remarks>
    public string? TroubleOf(GroupId id) =>
        Group(id) is OutsideGroup outside ? outside.Trouble : _environment.Troubles.GetValueOrDefault(id);

    /// <inheritdoc cref="BroadcastEnvironment.BufferBytesOf"/>
    public long BufferBytesOf(GroupId id) => _environment.BufferBytesOf(Group(id).Settings);

    public DeliveryCounter CounterOf(GroupId id) => _environment.CounterOf(id);

    /// <summary>See <see cref="MoveMembers"/>. This node must have a participant of the group.</summary>
    public Task<string> MoveAsync(
        GroupId group, IReadOnlyList<NodeId> leaving, IReadOnlyList<NodeId> dead, IReadOnlyList<NodeId> candidates)
    {
        var done = new PendingCall<string>(MayBeChanged, _environment.Continuations, _environment.Ended);
        Tell(group, new MoveMembers(leaving, dead, candidates, done.Complete));
        return done.Task;
    }

    /// <summary>Reads the register of a group with agreed views. See <see cref="IRegister.Read"/>.</summary>
    public Task<(long Revision, ReadOnlyMemory<byte> Value)?> ReadViewAsync(GroupId group)
    {
        var done = new PendingCall<(long, ReadOnlyMemory<byte>)?>(null, _environment.Continuations, _environment.Ended);
        _environment.Views!.Read(group, read => done.Complete(read));
        return done.Task;
    }

    /// <summary>A group of this node with a smaller buffer for each reader. A simulation seldom fills the usual one.</summary>
    public IBroadcastGroup GroupWithBuffer(GroupId id, int buffered) =>
        new BroadcastGroup(Group(id).Settings, m => Tell(id, m), _environment) { Buffered = buffered };

    private void Tell(GroupId group, object message) => _node.Tell(new ForParticipant(group, message), ActorRefs.NoSender);

    private sealed class BroadcastGroup(BroadcastSettings settings, Action<object> participant, BroadcastEnvironment environment)
        : IBroadcastGroup
    {
        private readonly TaskCreationOptions _continuations = environment.Continuations;
        private readonly CancellationToken _ended = environment.Ended;
        private readonly DeliveryCounter _counter = environment.CounterOf(settings.Id);
        private readonly long _bufferBytes = environment.BufferBytesOf(settings);

        /// <summary>How many deliveries a slow reader may be behind.</summary>
        public int Buffered { get; init; } = Math.Max(10_000, settings.DeliveredKept);

        public BroadcastSettings Settings => settings;

        public Task<(BroadcastResult Result, MessageId Id)> TryBroadcastAsync(ReadOnlyMemory<byte> payload)
        {
            var atEnd = _ended.IsCancellationRequested ? BroadcastResult.NotAMember : BroadcastResult.Unknown;
            var done = new PendingCall<(BroadcastResult, MessageId)>((atEnd, default), _continuations, _ended);

            // Members keep and send the message after the call has ended. One that is too long is only measured.
            var owned = payload.Length > settings.MaxMessageBytes ? payload : payload.ToArray();
            var caused = CausedWrites.NoteCall();
            participant(new BroadcastRequest(owned, Complete));
            return done.Task;

            void Complete(BroadcastResult result, MessageId id)
            {
                if (result is not (BroadcastResult.Delivered or BroadcastResult.Unknown))
                    caused?.NoteHarmless();
                done.Complete((result, id));
            }
        }

        public Task<BroadcastView> MembersAsync()
        {
            var done = new PendingCall<BroadcastView>(new BroadcastView(0, [], IsWhole: false), _continuations, _ended);
            participant(new AskMembers(done.Complete));
            return done.Task;
        }

        public Task<string> JoinAsync(NodeId node) => ChangeAsync(node, joins: true);

        public Task<string> RemoveAsync(NodeId node) => ChangeAsync(node, joins: false);

        private Task<string> ChangeAsync(NodeId node, bool joins)
        {
            var done = new PendingCall<string>(_ended.IsCancellationRequested ? NotChanged : MayBeChanged, _continuations, _ended);

            // The group may take a restarted member in before the operator does.
            var alreadyMember = GroupView.AlreadyMember.With(node.Value);
            participant(new ChangeMembers(node, joins, why => done.Complete(alreadyMember.Matches(why) ? "" : why)));
            return done.Task;
        }

        public IAsyncEnumerable<Delivered> ListenAsync(long? after, CancellationToken cancellation) =>
            ReadAsync(after is { } position ? new BroadcastCursor(Run: 0, position) : null, StartHere(), reportsGaps: false, cancellation);

        public IAsyncEnumerable<Delivered> SubscribeAsync(BroadcastCursor? after, CancellationToken cancellation) =>
            FollowAsync(after, StartHere(), cancellation);

        private LoopStart StartHere() => new(() => _counter.Value);

        private async IAsyncEnumerable<Delivered> FollowAsync(
            BroadcastCursor? after, LoopStart start, [EnumeratorCancellation] CancellationToken cancellation)
        {
            do
            {
                await foreach (var delivered in ReadAsync(after, start, reportsGaps: true, cancellation).ConfigureAwait(false))
                {
                    after = delivered.Cursor;
                    yield return delivered;
                }

                after ??= BroadcastCursor.OfUnknownRun;     // the participant has restarted before this reader's first delivery
            }
            while (!_ended.IsCancellationRequested);
        }

        /// <summary>Reads until the reader is too slow or the participant restarts. Without reports of gaps, that is an error.</summary>
        /// <param name="after">Null to begin at <paramref name="start"/>.</param>
        private async IAsyncEnumerable<Delivered> ReadAsync(
            BroadcastCursor? after, LoopStart start, bool reportsGaps, [EnumeratorCancellation] CancellationToken cancellation)
        {
            if (_ended.IsCancellationRequested)
                throw new ObjectDisposedException(null, "the actor system has ended");      // a caller that listens again would spin
            var channel = Channel.CreateBounded<Delivered>(new BoundedChannelOptions(Buffered)
            {
                SingleReader = true,
                SingleWriter = true,
                AllowSynchronousContinuations = _continuations is TaskCreationOptions.None,
            });
            var unreadBytes = 0L;
            using var atEnd = _ended.Register(() => channel.Writer.TryComplete());
            participant(new Listen(after?.Position ?? start.Take(), Take, End)
            {
                IsFromCounter = after is null,
                Run = after?.Run ?? 0,
                ReportsGaps = reportsGaps,
            });
            try
            {
                await foreach (var delivered in channel.Reader.ReadAllAsync(cancellation).ConfigureAwait(false))
                {
                    Interlocked.Add(ref unreadBytes, -delivered.Payload.Length);
                    yield return delivered;
                }
            }
            finally
            {
                channel.Writer.TryComplete();       // the next delivery finds the channel closed and ends the subscription
                var hasReadAll = channel.Reader.Count == 0 && !_ended.IsCancellationRequested;
                if (hasReadAll && !settings.Spec.IsTotal)       // a total order has no digests
                    participant(new ListenerDone());
            }

            bool Take(Delivered delivered)
            {
                var fits = Interlocked.Add(ref unreadBytes, delivered.Payload.Length) <= _bufferBytes;
                if (fits && channel.Writer.TryWrite(delivered))
                    return true;
                End(delivered.Position - 1, delivered.Position);       // the reader is too slow, and has not got this message
                return false;
            }

            void End(long completeAfter, long last) =>
                channel.Writer.TryComplete(reportsGaps ? null : new NotKeptException(completeAfter, last));
        }
    }
}
