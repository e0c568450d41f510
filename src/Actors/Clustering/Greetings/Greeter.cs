using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.Operations;
using Actors.Storage;
using Actors.Wire;
using Akka.Actor;
using Akka.Event;

namespace Actors.Clustering;

/// <summary>A node's talk with the other nodes: it finds the cluster, follows the root, and reports to it.</summary>
/// <remarks>
/// Only its actor changes it. This file has the messages and the disk. <c>Greeter.Joining.cs</c> is for a node without an id, and
/// <c>Greeter.Following.cs</c> for one that has it. <c>Greeter.Handshakes.cs</c> keeps clones out.
/// </remarks>
internal sealed partial class Greeter
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>The interval while a node waits at its start.</summary>
    private static readonly TimeSpan ShortInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>A condition is logged when it has lasted this long.</summary>
    private static readonly TimeSpan LogAfter = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan UsualFirstStart = TimeSpan.FromMinutes(1);

    private readonly IGroupHost _node;
    private readonly NodeParts _parts;
    private readonly ClusterSettings _settings;
    private readonly LocalRoot _local;
    private readonly RootStore _store;
    private readonly DiskWatch _disk;
    private readonly Random _random;
    private readonly AddressBook _book;
    private readonly Admission _admission;
    private readonly PeerReleases _releases;
    private readonly OwnReport _report;
    private readonly TimeSpan _start;
    private readonly Queue<(long Save, Action Act)> _afterSave = [];
    private readonly HashSet<UInt128> _strangers = [];
    private IActorRef _self = ActorRefs.Nobody;
    private string? _replyTo;
    private (IReadOnlyList<string> Addresses, bool IsComplete) _seeds = ([], false);
    private (long Begun, long Durable) _saves;
    private TimeSpan? _logAt;
    private long _number;
    private int _isStirred;

    public Greeter(IGroupHost node, NodeParts parts, LocalRoot local, RootStore store, DiskWatch disk)
    {
        (_node, _parts, _settings, _local, _store) = (node, parts, parts.Cluster!, local, store);
        (_random, _start) = (parts.Random, Now);
        _disk = disk;
        _book = new AddressBook(local, _settings);
        _admission = new Admission(local, store);
        _claims = new AddressClaims(local, store, _book, Network, () => _number);
        _gate = new PeerGate(node.Id, Network, _admission.HasMoved);
        _releases = new PeerReleases(_gate, AskStatus, parts.Log);
        _report = new OwnReport(local, store, _random, parts.Disk?.Volume);
        _first = new FirstStart(local, _settings, store, Now);
        _hadData = local.IsReleased;
        Table = new RootTable(node.ClientOf(ReservedGroups.Root), () => local.Copy, page => RunAsync(() => Learn(page)))
        {
            WhyUnavailable = () => local.Identity is null ? local.Condition : null,
        };
        Keeper = new RootKeeper(local, Table, parts.Time, node.Jobs);
        Reception = new Reception(
            parts.Disk!.Cluster, local, _book, node.Jobs, () => node.Balancers.SelectMany(balancer => balancer.RegionWaits()));
        local.Refusal = _admission.WhyRefused() ?? WhyOtherId();
        if (_admission.WhyOtherFolder() is not null || WhyOtherId() is not null)
            _gate.Shut();
        local.ReplicaChanged = Stir;
        if (local.Identity is not null)
            Route();
        Describe();
    }

    public RootTable Table { get; }

    public RootKeeper Keeper { get; }

    public Reception Reception { get; }

    /// <summary>True while the node needs the addresses of its seeds.</summary>
    public bool Searches => !_local.IsCurrent;

    private TimeSpan Now => _parts.Clock.Elapsed;

    private IMemberNetwork Network => _settings.Network;

    private IEnumerable<string> Seeds => _seeds.Addresses.Union(_settings.Listed.Select(Network.AddressOf).OfType<string>());

    private Greeting Bare => new(_parts.Disk!.Cluster, _local.Identity?.Id ?? 0, _local.Card)
    {
        Handshake = _local.Identity is { } identity ? new Handshake(identity.Id, _admission.Lineage) : null,
        Release = _settings.Release,
    };

    /// <summary>Begins to greet. The actor of the replicas must exist.</summary>
    public void Start()
    {
        if (_local.Identity is not null)
        {
            Enter();
            CompareWithRecord();
        }

        _self = _parts.ActorOf(LocalProps.Create(() => new GreeterActor(this)), "replication-greeter");
        _node.Replicas.Tell(new ServeRequests(Greeting.Group, _self), ActorRefs.NoSender);
        _isStirred = 0;
        if (_local.Refusal is { } why)
            _settings.Refused(why);
    }

    /// <summary>Notes a group that this node has started.</summary>
    /// <param name="isLate">False for a group that starts with the node.</param>
    public void Add(GroupSettings group, bool isLate) => Change(() => _report.Add(group, isLate));

    /// <summary>Puts a keyspace on this node's card.</summary>
    public void AddKeyspace(string name, bool mayHold) =>
        Change(() => _local.Card = _local.Card with { Keyspaces = [.. _local.Card.Keyspaces, (name, mayHold)] });

    public void RemoveKeyspace(string name) =>
        Change(() => _local.Card = _local.Card with { Keyspaces = [.. _local.Card.Keyspaces.Where(each => each.Name != name)] });

    public void SetEdgeAddresses(string addresses) => Change(() => _local.Card = _local.Card with { EdgeAddresses = addresses });

    public void ForgetDeleted() => Change(_report.ForgetDeleted);

    /// <param name="isComplete">False when a name could not be looked up.</param>
    public void SetSeeds(IReadOnlyList<string> addresses, bool isComplete) => Post(() =>
    {
        var added = addresses.Except(_seeds.Addresses).ToList();
        _seeds = (addresses, isComplete);
        added.ForEach(address => Search(address));
        DrawIfDue();
    });

    /// <summary>Runs <paramref name="action"/> in the actor.</summary>
    public async Task RunAsync(Action action)
    {
        var done = new TaskCompletionSource(_parts.Continuations);
        using var atEnd = _parts.Ended.Register(
            () => done.TrySetException(new OperationFailedException(Outcome.Unavailable, GroupHandle.SystemHasEnded)));
        Post(() =>
        {
            try
            {
                action();
            }
            catch (Exception e)
            {
                done.SetException(e);
            }

            done.TrySetResult();
        });
        await done.Task.ConfigureAwait(false);
    }

    private void Post(Action action) => _self.Tell(new Run(action), ActorRefs.NoSender);

    private void Change(Action change) => Post(() =>
    {
        change();
        Stir();
    });

    /// <summary>Reports soon. Many changes share one report.</summary>
    private void Stir()
    {
        if (Interlocked.Exchange(ref _isStirred, 1) != 0)
            return;
        Post(() =>
        {
            Interlocked.Exchange(ref _isStirred, 0);        // a full fence: the report must read after this
            if (_local is { Identity: not null, Refusal: null })
                Report(isDue: false);
        });
    }

    /// <summary>Greets, and returns the time until the next call.</summary>
    private TimeSpan Tick()
    {
        if (_local.Refusal is null && _admission.RivalAddress is { } rival)
            Search(rival);
        var greeted = _local.Identity is null ? TickWithoutId() : TickWithId();
        Describe();
        if (Now >= _logAt)
            LogCondition();

        var isStarting = !_local.IsRegistered && Now - _start < 30 * Interval;
        return (isStarting ? ShortInterval : Interval) * Math.Max(1, greeted / 10.0);
    }

    // The nodes of a new cluster start one after the other. So the wait is news at first, and a warning only when it lasts.
    private void LogCondition()
    {
        var isUsualWait = _local is { Identity: null, IsReleased: false } && _whyKeptOut is null && Now < _start + UsualFirstStart;
        if (isUsualWait)
            _parts.Log.Info("{0}", _local.Condition);
        else
            _parts.Log.Warning("{0}", _local.Condition);
        _logAt = isUsualWait ? _start + UsualFirstStart : null;
    }

    private void Describe()
    {
        var condition = _local.Refusal ?? (_local.IsCurrent ? null : _releases.RefusalAt(Now))
            ?? (_local.Identity is null ? _whyKeptOut ?? _first.Describe(Now) : RootCondition());
        if (condition != _local.Condition)
            (_local.Condition, _logAt) = (condition, condition.Length == 0 || _local.Refusal is not null ? null : Now + LogAfter);
    }

    private void Refuse(string? why)
    {
        if (why is null || _local.Refusal is not null)
            return;
        _local.Condition = _local.Refusal = why;
        _node.Replicas.Tell(new RootChanged(null), ActorRefs.NoSender);

        // A node at the end of its decommission still passes requests on, until the operator turns it off.
        if (!_gate.IsShut && _local.IsRegistered && _local.Copy.Node(_node.Id) is { IsDead: false })
            _parts.Log.Info("{0}", why);
        else
            _settings.Refused(why);
    }

    // ---- Messages ----

    /// <summary>Greets an address that another cluster may have by now. So the greeting has no records.</summary>
    private void Search(string address, NodeId expected = default)
    {
        if (address == _local.Card.Address)
            return;
        var awaited = _local.Identity is null ? _first.Awaited : null;
        var greeting = Bare with { To = expected, Cursor = _local.Copy.Cursor, Searches = Searches, Awaited = awaited };
        Send(Network.At(address), _gate.IsOpen(expected, address) ? greeting : greeting with { Id = 0 });      // see Probe
    }

    private void Send(IActorRef to, Greeting greeting)
    {
        if (_gate.IsShut)
            return;
        var request = new Request(RequestKind.StaleRead, ++_number, default, RootFields.Encode(greeting.Write));
        var message = new Requests(Greeting.Group, _replyTo!, _number, default, 0, [request]);
        AfterSave(() => to.Tell(message, ActorRefs.NoSender));
    }

    private long AskStatus(string address, GroupId group)
    {
        Network.At(address).Tell(new StatusRequest(group, _replyTo!, ++_number), ActorRefs.NoSender);
        return _number;
    }

    private void OnRequest(Requests m)
    {
        if (m.Items is not [var item] || Read(item.Payload) is not { } greeting || _local.Refusal is not null || _isAgreeing)
            return;
        NoteContact(greeting.From);
        if (_gate.IsShut || (greeting.Handshake is null && IsOnProbation))
            return;
        var isStranger = IsStranger(greeting);
        if (!isStranger && !IsPeer(greeting))
            return;
        var answer = isStranger ? Bare : _local.Identity is null ? AnswerWithoutId(greeting) : AnswerWithId(greeting, m.Number);
        AfterSave(() => Answer(m, answer.Write));
    }

    private void OnVisit(Requests m)
    {
        NoteContact(from: null);
        if (!IsOnProbation)
            Answer(m, Reception.Answer(RootFields.Decode(m.Items[0].Payload, Visit.Read)).Write);
    }

    private void Answer(Requests m, Action<ByteWriter> write)
    {
        var reply = new Reply(m.Items[0].Kind, m.Items[0].Sequence, default, 0, new Applied(Outcome.Ok, RootFields.Encode(write), 0, ""));
        _parts.Peers.Client(m.ReplyTo).Tell(new Replies(m.Group, _node.Id, m.Number, [reply]), ActorRefs.NoSender);
    }

    private void OnReply(Replies m)
    {
        if (m.Items is not [var item] || Read(item.Result.Payload) is not { } answer || _gate.IsShut)
            return;
        NoteContact(answer.From);
        _claims.OnAnswer(answer.From, m.Number);
        Save();     // the answer may have proven a clone
        if (IsStranger(answer) || _isAgreeing)
            return;
        var isAccepted = IsPeer(answer);
        if (isAccepted && _local.Identity is null)
            OnAnswerWithoutId(answer, m.Number);
        else if (isAccepted && answer.Id != 0)
            OnAnswerWithId(answer);
        Refuse(_admission.WhySecond(answer));
    }

    private Greeting? Read(ReadOnlyMemory<byte> bytes)
    {
        var greeting = RootFields.Decode(bytes, Greeting.Read);
        return greeting.Cluster == _parts.Disk!.Cluster ? greeting with { Id = greeting.Handshake?.ClusterId ?? greeting.Id } : null;
    }

    private bool IsPeer(Greeting other) => other.From.IsSameRun(_local.Card) || _releases.Accepts(other, Now);

    private bool IsStranger(Greeting other)
    {
        if (other.Id == 0 || (_local.Identity?.Id ?? _settings.Id) is not { } own || other.Id == own)
            return false;
        if (_strangers.Count < RootRules.MaxNodes && _strangers.Add(other.Id))
        {
            _parts.Log.Warning(
                "the node at {0} is ignored: it belongs to cluster {1}, and {2} to cluster {3}",
                other.From.Address, ClusterIdentity.TextOf(other.Id), _node.Id, ClusterIdentity.TextOf(own));
        }

        return true;
    }

    // ---- The disk ----

    /// <summary>Does something when all changes so far are durable. So no node hears what a crash could take back.</summary>
    private void AfterSave(Action act)
    {
        const int MostWaiting = 4 * RootRules.MaxNodes;     // after a failure of the disk, the node falls silent

        Save();
        if (_saves.Durable == _saves.Begun)
            act();
        else if (_afterSave.Count < MostWaiting || _isAgreeing)
            _afterSave.Enqueue((_saves.Begun, act));
    }

    private void Save()
    {
        if (!_store.HasWrites)
            return;
        var number = ++_saves.Begun;
        _node.Replicas.Tell(new StoreWrite(_store.TakeWrites(), true, _self, new Run(Saved)), ActorRefs.NoSender);

        void Saved()
        {
            _saves.Durable = number;
            while (_afterSave.TryPeek(out var next) && next.Save <= number)
                _afterSave.Dequeue().Act();
        }
    }

    private sealed record Run(Action Action) : INoSerializationVerificationNeeded;

    private sealed class GreeterActor(Greeter greeter) : UntypedActor, IWithTimers
    {
        public ITimerScheduler Timers { get; set; } = null!;

        protected override void PreStart()
        {
            var pause = greeter._replyTo is null ? TimeSpan.Zero : Interval;
            (greeter._self, greeter._replyTo) = (Self, greeter._parts.Peers.AddressOf(Self));
            TickAfter(pause);
        }

        protected override void OnReceive(object message)
        {
            try
            {
                switch (message)
                {
                    case Run m: m.Action(); break;
                    case Requests { Items: [{ Kind: Visit.Kind }] } m: greeter.OnVisit(m); break;
                    case Requests m: greeter.OnRequest(m); break;
                    case Replies m: greeter.OnReply(m); break;
                    case StatusReply m: greeter._releases.OnStatus(m, greeter.Now); break;
                    case StoreFailed: break;        // the replicas report it
                    default: Unhandled(message); break;
                }
            }
            catch (Exception e) when (e is MalformedException or StoreFailedException)
            {
                greeter._parts.Log.Warning("a greeting is ignored: {0}", e.Message);
            }
        }

        private void TickAfter(TimeSpan pause) => Timers.StartSingleTimer(nameof(Tick), new Run(() => TickAfter(greeter.Tick())), pause);
    }
}
