using System.Text;
using Actors.Membership;
using Actors.Wire;
using Akka.Actor;

namespace Actors.Replication.Operations;

/// <summary>Replica → node: the state of a group at the release of a backup, or for a comparison.</summary>
internal sealed record Frozen(UInt128 Cut, GroupId Group, FrozenState State) : INoSerializationVerificationNeeded
{
    public FrozenNotes? Notes { get; init; }
}

/// <summary>What the coordinator of a backup wants of <see cref="FrozenStates"/>.</summary>
internal enum FrozenRequest : byte
{
    Keep = 1,
    Drop = 2,
    Read = 3,

    /// <summary>Freezes one replica without its group. The answer has its revision and state machine.</summary>
    FreezeAlone = 4,

    /// <summary>
    /// Asks for the <see cref="ChangeOutline"/> since an earlier cut. Only for groups at <see cref="GroupLevel.Increments"/>.
    /// </summary>
    Outline = 5,

    /// <summary>As <see cref="Read"/>, for the rows that have changed since an earlier cut.</summary>
    ReadChanges = 6,
}

/// <summary>Keeps the frozen states of a node's replicas, and answers with their pages. A state outlives its replica.</summary>
internal sealed class FrozenStates(ReplicationEnvironment environment) : UntypedActor, IWithTimers
{
    /// <summary>The requests are stale reads of this name.</summary>
    public static readonly GroupId Group = new(ReservedGroups.Prefix + "backups");

    /// <summary>The states of a cut are dropped when its coordinator is silent for so long.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly Dictionary<UInt128, Dictionary<GroupId, FrozenPages>> _cuts = [];
    private UInt128 _dropped;       // a short backup ends before all replicas have heard of its release

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(ReplicationEnvironment environment) =>
        LocalProps.Create(() => new FrozenStates(environment)).WithDispatcher(ActorsConfig.ReadDispatcher);

    public static ByteWriter Request(FrozenRequest kind, UInt128 cut)
    {
        var w = new ByteWriter();
        w.Byte((byte)kind);
        w.UInt128(cut);
        return w;
    }

    protected override void PostStop() => _cuts.Keys.ToList().ForEach(Drop);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Frozen m: OnFrozen(m); break;
            case Requests m: OnRequests(m); break;
            case Silence m: Drop(m.Cut); break;
            default: Unhandled(message); break;
        }
    }

    private void OnFrozen(Frozen m)
    {
        if (m.Cut == _dropped)
        {
            m.State.Dispose();
            return;
        }

        _cuts.TryAdd(m.Cut, []);
        if (!_cuts[m.Cut].TryAdd(m.Group, new FrozenPages(m.State, m.Notes)))
            m.State.Dispose();
        Keep(m.Cut);
    }

    private void OnRequests(Requests m)
    {
        var node = Context.Parent;
        foreach (var request in m.Items)
        {
            if (Answer(request.Payload, Send) is { } answer)
                Send(answer);

            void Send(Applied result)
            {
                var reply = new Reply(request.Kind, request.Sequence, default, 0, result);
                LargeAnswer.Send(new Replies(Group, environment.Node, m.Number, [reply]), m.ReplyTo, environment.Peers, node);
            }
        }
    }

    private void FreezeAlone(UInt128 cut, GroupId group, Action<Applied> send)
    {
        var self = Self;
        var freeze = new Freeze(0, OnComplete)
        {
            IncludesUncommitted = true,
            Refuse = why => send(new Applied(Outcome.Failed, default, 0, why)),
        };
        Context.Parent.Tell(new ForReplica(group, freeze));

        void OnComplete(FrozenState state, BackupInfo info)
        {
            self.Tell(new Frozen(cut, group, state), ActorRefs.NoSender);
            send(new Applied(Outcome.Ok, Encoding.UTF8.GetBytes(info.StateMachine), info.Index, ""));
        }
    }

    /// <summary>Null when the answer goes to <paramref name="sendLater"/>.</summary>
    private Applied? Answer(ReadOnlyMemory<byte> request, Action<Applied> sendLater)
    {
        try
        {
            var r = new ByteReader(request);
            var (kind, cut) = ((FrozenRequest)r.Byte(), r.UInt128());
            if (kind is FrozenRequest.FreezeAlone)
            {
                FreezeAlone(cut, Fields.ReadGroup(ref r), sendLater);
                return null;
            }

            if (kind is FrozenRequest.Read or FrozenRequest.Outline or FrozenRequest.ReadChanges)
            {
                return _cuts.GetValueOrDefault(cut)?.GetValueOrDefault(Fields.ReadGroup(ref r)) is { } pages
                    ? pages.Answer(kind, ref r)
                    : new Applied(Outcome.Failed, default, 0, "it has restarted, or is behind");
            }

            if (kind is FrozenRequest.Drop)
                Drop(_dropped = cut);
            else if (_cuts.ContainsKey(cut))
                Keep(cut);
            return new Applied(Outcome.Ok, default, 0, "");
        }
        catch (Exception e) when (e is MalformedException or ArgumentException or Storage.StoreFailedException)
        {
            return new Applied(Outcome.Failed, default, 0, e.Message);
        }
    }

    private void Keep(UInt128 cut) => Timers.StartSingleTimer(cut, new Silence(cut), Patience);

    private void Drop(UInt128 cut)
    {
        Timers.Cancel(cut);
        if (_cuts.Remove(cut, out var states))
            states.Values.ToList().ForEach(pages => pages.Close());
    }

    private sealed record Silence(UInt128 Cut) : INoSerializationVerificationNeeded;
}
