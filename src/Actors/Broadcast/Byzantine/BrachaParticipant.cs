using Actors.Membership;

namespace Actors.Broadcast;

/// <summary>A member of a group in which members may lie. It runs one <see cref="BrachaInstance"/> for each message, and delivers in FIFO order.</summary>
internal sealed partial class BrachaParticipant : ParticipantBase
{
    /// <summary>How many own messages are sent and not delivered. It is below the depth of a stream, so that a slightly slower member drops none of them.</summary>
    private const int InFlight = BrachaStream.Depth / 2;

    private readonly SortedList<NodeId, Member> _members = [];
    private readonly Member _self;
    private readonly Member[] _others;
    private readonly BrachaStream _own;
    private readonly long _share;
    private readonly Queue<Item> _unsent = new();
    private readonly List<BodyVote> _echoes = [], _readies = [];        // for the next flush
    private long _sequence, _unsentBytes;

    public BrachaParticipant(BroadcastEnvironment environment, BroadcastSettings settings, Lives lives) : base(environment, settings, lives)
    {
        var nodes = settings.Members.Order().ToList();
        _share = settings.MaxBufferedBytes / (2 * nodes.Count);
        foreach (var (rank, node) in nodes.Index())
            _members.Add(node, new Member(node, rank, new SenderAccount(new ByzantineQuorums(nodes.Count), nodes.IndexOf(Id.Node), _share)));
        _self = _members[Id.Node];
        _others = [.. _members.Values.Where(member => member != _self)];
        _self.Account.Begin(Id);
        _own = _self.Account.Find(Id)!;
        _links = new AuthenticatedLinks(settings.Id, Id, settings.Keys!);
    }

    private IEnumerable<BrachaStream> Streams => _members.Values.SelectMany(member => member.Account.Streams);

    protected override void PreStart()
    {
        OfferLinks();
        Timers.StartPeriodicTimer(DigestTick.Instance, DigestTick.Instance, Settings.DigestInterval);
    }

    protected override void Handle(object message)
    {
        switch (message)
        {
            case BroadcastMessage m: OnUnchecked(m); break;
            case DigestTick: OnDigestTick(); break;
            case RepairTick: OnRepairTick(); break;
            case PeerHint: break;       // no step waits for a certain member
            default: Unhandled(message); break;
        }
    }

    protected override MessageId? Broadcast(ReadOnlyMemory<byte> payload)
    {
        if (_unsentBytes >= Settings.MaxBufferedBytes)
            return null;
        var id = new MessageId(Id, ++_sequence);
        _unsent.Enqueue(new Item(id, [], payload));
        _unsentBytes += payload.Length;
        QueueFlush(Settings.BatchDelay);
        return id;
    }

    protected override void Flush()
    {
        var items = new List<Item>();
        while (_unsent.TryPeek(out var item) && item.Id.Sequence <= _own.Delivered + InFlight && _self.Account.MayHold(_own, item))
        {
            items.Add(_unsent.Dequeue());
            _unsentBytes -= item.Payload.Length;
            OnBody(Id, item);
        }

        foreach (var frame in Frames.Of(items))
            Send(new Data(Settings.Id, Id, false, frame), _others);
        SendVotes(_echoes, _readies, _others);
        _echoes.Clear();
        _readies.Clear();
    }

    private void OnAuthentic(Member from, BroadcastMessage message)
    {
        switch (message)
        {
            case Data m: OnData(m); break;
            case VoteMessage m: OnVotes(from, m); break;
            case Digest m: OnClaims(from, m.Extents, 0); break;
            case Cut m: OnClaims(from, m.Extents, m.Forgotten); break;
            case Repeat m: OnRepeat(from, m); break;
            case Pull m: OnPull(from, m); break;
            default: Refuse("not of this group's order", message.GetType().Name); break;
        }
    }

    private void OnData(Data m)
    {
        foreach (var item in m.Items)
        {
            if (item.Payload.Length > Settings.MaxMessageBytes)
                Refuse("too long", item.Id);
            else
                OnBody(m.From, item);
        }

        Advance(m.Items.Select(item => item.Id.Origin));
    }

    /// <summary>Takes the decided body from any member. Before the decision, takes and echoes the first body that comes from the origin itself.</summary>
    private void OnBody(ParticipantId from, Item item)
    {
        if (Find(item.Id.Origin) is not { } stream || stream.Instance(item.Id.Sequence) is not { } instance || !AccountOf(stream).MayHold(stream, item))
            return;
        var hash = BodyHash.Of(item.Payload.Span);
        if (hash == instance.Body?.Hash)
        {
            CountDuplicate();
        }
        else if (hash == instance.Decided)
        {
            stream.Hold(item, hash);
        }
        else if (from == item.Id.Origin && instance.Body is null)
        {
            stream.Hold(item, hash);
            SayEcho(instance, new BodyVote(item.Id, hash));
        }
        else
        {
            Refuse("another body", item.Id);
        }
    }

    private void OnVotes(Member from, VoteMessage m)
    {
        foreach (var vote in m.Votes)
        {
            if (Find(vote.Id.Origin)?.Instance(vote.Id.Sequence) is { } instance && (m is Echo ? instance.OnEcho(from.Rank, vote.Hash) : instance.OnReady(from.Rank, vote.Hash)))
                SayReady(instance, vote);
        }

        Advance(m.Votes.Select(vote => vote.Id.Origin));
    }

    private void SayEcho(BrachaInstance instance, BodyVote vote)
    {
        instance.Echoed = vote.Hash;
        _echoes.Add(vote);
        QueueFlush(TimeSpan.Zero);
        PlanRepair();
        if (instance.OnEcho(_self.Rank, vote.Hash))
            SayReady(instance, vote);
    }

    private void SayReady(BrachaInstance instance, BodyVote vote)
    {
        _readies.Add(vote);
        QueueFlush(TimeSpan.Zero);
        instance.OnReady(_self.Rank, vote.Hash);
    }

    private void SendVotes(List<BodyVote> echoes, List<BodyVote> readies, params ReadOnlySpan<Member> to)
    {
        foreach (var votes in echoes.Chunk(Frames.Entries))
            Send(new Echo(Settings.Id, Id, votes), to);
        foreach (var votes in readies.Chunk(Frames.Entries))
            Send(new Ready(Settings.Id, Id, votes), to);
    }

    private void Advance(IEnumerable<ParticipantId> origins)
    {
        foreach (var stream in origins.Distinct().Select(Find).OfType<BrachaStream>())
            Advance(stream, stream.Delivered);
    }

    /// <summary>Delivers the messages that are decided, and continues with the next ones.</summary>
    /// <param name="before">The last delivered number before the present event.</param>
    private void Advance(BrachaStream stream, long before)
    {
        while (stream.Next is { IsDeliverable: true } && AccountOf(stream).MakeRoom(stream))
        {
            var item = stream.TakeNext();
            _unreportedBytes += Frames.SizeOf(item.Payload);
            Deliver(item);
        }

        if (stream == _own && stream.Delivered > before && _unsent.Count > 0)
            QueueFlush(TimeSpan.Zero);
        if (_unreportedBytes > _share / 2)
            SendDigest(_others);
        CatchUp(stream, hasAdvanced: stream.Delivered > before);
    }

    private BrachaStream? Find(ParticipantId origin) => _members.GetValueOrDefault(origin.Node)?.Account.Find(origin);

    private SenderAccount AccountOf(BrachaStream stream) => _members[stream.Origin.Node].Account;

    private sealed class Member(NodeId node, int rank, SenderAccount account)
    {
        public NodeId Node => node;

        public int Rank => rank;

        public SenderAccount Account => account;

        /// <summary>True when an authentic message of this member has come since the last digest tick.</summary>
        public bool WasHeard { get; set; }
    }
}
