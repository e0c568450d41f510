using System.ComponentModel;
using Actors.Membership;
using Akka.Actor;
using Akka.Event;

namespace Actors.Broadcast;

/// <summary>Local → node: pass <paramref name="Message"/> to the node's participant of the group.</summary>
internal sealed record ForParticipant(GroupId Group, object Message) : INoSerializationVerificationNeeded;

/// <summary>Supervises this node's participants: one for each broadcast group.</summary>
/// <remarks>
/// Akka's default strategy restarts a participant that throws. Each start is a new incarnation with its own id, so the other members do not confuse it with the
/// earlier one.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
internal sealed class BroadcastNode : UntypedActor
{
    /// <summary>The name of the top-level actor.</summary>
    public const string Name = "broadcast";

    private readonly BroadcastEnvironment _environment;
    private readonly IReadOnlyList<BroadcastSettings> _groups;
    private readonly SortedDictionary<GroupId, IActorRef> _participants = [];
    private readonly Lives _lives;
    private readonly ILoggingAdapter _log = Context.GetLogger();

    /// <summary>See <see cref="Props"/>.</summary>
    public BroadcastNode(BroadcastEnvironment environment, IReadOnlyList<BroadcastSettings> groups)
    {
        _environment = environment;
        _lives = new Lives(environment);
        _groups = [.. groups.Select(group => group.Validated())];
    }

    /// <summary>The actor of a node. Create it at top level under <see cref="Name"/>, so that other nodes find its participants.</summary>
    /// <exception cref="ArgumentException">A setting is out of range. The actor throws it at its start, as an ActorInitializationException.</exception>
    public static Props Props(BroadcastEnvironment environment, IReadOnlyList<BroadcastSettings> groups) =>
        LocalProps.Create(() => new BroadcastNode(environment, groups)).WithDispatcher(ActorsConfig.RelayDispatcher);

    /// <inheritdoc/>
    protected override void PreStart()
    {
        foreach (var group in _groups)
        {
            var props = group.Spec switch
            {
                { IsByzantine: true } => LocalProps.Create(() => new BrachaParticipant(_environment, group, _lives)),
                { IsPlumtree: true } => LocalProps.Create(() => new PlumtreeParticipant(_environment, group, _lives)),
                { OrderedBy: Orderer.Log } => LocalProps.Create(() => new LogParticipant(_environment, group, _lives)),
                { IsTotal: true } => LocalProps.Create(() => new SequencedParticipant(_environment, group, _lives)),
                _ => LocalProps.Create(() => new SpreadParticipant(_environment, group, _lives)),
            };
            _participants[group.Id] = Context.ActorOf(props.WithDispatcher(ActorsConfig.ReplicaDispatcher), $"g-{group.Id}");
        }
    }

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case BroadcastMessage m: Pass(m.Group, m); break;
            case ForParticipant m: Pass(m.Group, m.Message); break;
            case PeerHint m: PassToAll(m); break;
            default: Unhandled(message); break;
        }
    }

    private void Pass(GroupId group, object message)
    {
        if (_participants.TryGetValue(group, out var participant))
            participant.Tell(message, ActorRefs.NoSender);
        else
            ParticipantBase.CountRefused(default, "an unknown group", _log, group);      // the name comes from outside, so it gets no tag
    }

    private void PassToAll(object message)
    {
        foreach (var participant in _participants.Values)
            participant.Tell(message, ActorRefs.NoSender);
    }
}

/// <summary>Numbers the incarnations of this node's participants. Each number is higher than all earlier ones, and than all that other members have seen.</summary>
internal sealed class Lives(BroadcastEnvironment environment)
{
    private readonly Lock _gate = new();        // participants of several groups start at the same time
    private readonly Random _random = new(environment.Seed);
    private long _last = environment.Start - 1;

    public long Next()
    {
        lock (_gate)
            return _last = Math.Max(_last + 1, environment.Clock.UtcNow.UtcTicks);
    }

    /// <summary>Another member has seen this incarnation. A node whose disk was wiped does not remember it.</summary>
    /// <remarks>An earlier start may have heard the same number. A random step keeps the two from using the same message ids.</remarks>
    public void Heard(long life)
    {
        lock (_gate)
            _last = Math.Max(_last, life) + _random.NextInt64(TimeSpan.TicksPerSecond);
    }
}

/// <summary>Another member knows a later incarnation of this participant, and would refuse its messages as old. The participant restarts with a higher number.</summary>
internal sealed class EarlierLifeException(ParticipantId own, ParticipantId later) : Exception($"another member knows {later}, which is later than {own}: this participant restarts with a higher incarnation");
