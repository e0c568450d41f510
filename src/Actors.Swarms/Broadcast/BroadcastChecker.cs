using System.Text;
using Actors.Broadcast;
using Actors.Membership;

namespace Actors.Swarms;

/// <summary>Checks the textbook properties of a broadcast group, from the messages that were broadcast and the deliveries of each incarnation of a member.</summary>
/// <remarks>
/// Safety is checked at every delivery. Agreement and validity are checked at the end, for the incarnations that run then. A member that came late or was away
/// for too long may miss the messages that it reports as missed. A member that was there all the time may miss a message only if no running member has
/// delivered it (<see cref="MayMiss"/>).
/// </remarks>
internal sealed class BroadcastChecker
{
    private readonly Simulation _simulation;
    private readonly BroadcastSpec _spec;
    private readonly IReadOnlyList<NodeId> _founders;
    private readonly Dictionary<NodeId, TimeSpan> _left = [];
    private readonly Dictionary<string, Message> _messages = new(StringComparer.Ordinal);
    private readonly Dictionary<MessageId, string> _bodies = [];        // with liars: the first delivery under each id
    private readonly List<Member> _members = [];
    private readonly List<string> _order = [];      // uniform total order: the first delivery at each place decides
    private readonly Dictionary<string, string> _names = [];

    public BroadcastChecker(Simulation simulation, BroadcastSpec spec, IReadOnlyList<NodeId> members)
    {
        (_simulation, _spec, _founders, Members) = (simulation, spec, members, members);
        foreach (var guarantee in spec.Guarantees)
            _names[guarantee.Name[^1] switch
            {
                '4' when spec.IsByzantine => "consistency",
                '5' when guarantee.Name == "BRB5" => "4",       // totality is agreement among the correct members
                '5' when guarantee.Name.Contains("TOB", StringComparison.Ordinal) => "order",
                '5' => guarantee.Name,
                var number => number.ToString(),
            }] = guarantee.ToString();
    }

    /// <summary>True when even an incarnation that was there from the beginning may miss messages, because members are cut off sooner than faults end. Default false.</summary>
    public bool MayMiss { get; set; }

    /// <summary>Messages that were broadcast and not refused.</summary>
    public int Broadcasts => _messages.Values.Count(message => !message.WasRefused);

    /// <summary>Number of deliveries so far, in all runs of all nodes.</summary>
    public int Deliveries { get; private set; }

    /// <summary>Called with each delivery: the node and the text.</summary>
    public Action<NodeId, string>? Delivered { get; set; }

    /// <summary>The nodes that are members. Other nodes need not deliver anything.</summary>
    public IReadOnlyList<NodeId> Members { get; set; }

    /// <summary>For each node that joined later: since when all members say that it has everything that the others had then. It must not miss a message that was sent after that.</summary>
    public Dictionary<NodeId, TimeSpan> WholeSince { get; } = [];

    private bool IsFifo => _names.ContainsKey("FRB5");

    private bool IsCausal => _names.ContainsKey("CRB5");

    /// <summary>A node was removed from the group, which counts as a crash, or joins, and so comes late.</summary>
    public void OnRemoved(NodeId node)
    {
        _left[node] = _simulation.Now;
        WholeSince.Remove(node);
        foreach (var member in _members.Where(member => member.Node == node))
            member.Leave();
    }

    /// <summary>A node starts, or its participant restarts with a higher incarnation.</summary>
    public Member Begin(NodeId node, int life)
    {
        var member = new Member(this, node, life);
        _members.Add(member);
        WholeSince.Remove(node);
        return member;
    }

    public void OnBroadcast(NodeId node, int life, string text)
    {
        // The message depends on everything that the node had delivered by then. It does not depend on messages that the node missed, because the node does not know them.
        var past = IsCausal ? new Dictionary<ParticipantId, long>(MemberOf(node, life).DeliveredUpTo) : null;
        _messages.Add(text, new Message(node, MemberOf(node, life), past, _simulation.Now));
    }

    /// <summary>A liar has sent a text in its own name. Members may deliver the text, but need not.</summary>
    public void OnLie(NodeId node, string text) => _messages.Add(text, new Message(node, null, null, _simulation.Now));

    public void OnResult(string text, BroadcastResult result, MessageId id)
    {
        var message = _messages[text];
        message.WasRefused = result is BroadcastResult.Overloaded or BroadcastResult.TooLong or BroadcastResult.NotAMember;
        if (result is BroadcastResult.Delivered)
            message.Id ??= id;
        if (result is BroadcastResult.Unknown && message.Sender is { Life: > 1, Texts: [] })
            message.Sender = null;      // the participant has restarted before its first delivery, so its listener has not noticed
    }

    public IReadOnlyList<string> DeliveredBy(NodeId node, int life) => MemberOf(node, life).Texts;

    public BroadcastCursor LastCursorOf(NodeId node, int life) => MemberOf(node, life).LastCursor;

    /// <summary>True when the origin of <paramref name="id"/> has broadcast the text, and no other id is known for it.</summary>
    public bool WasBroadcast(MessageId id, string text) =>
        _messages.TryGetValue(text, out var message) && message.Node == id.Origin.Node && (message.Id ?? id) == id;

    /// <summary>For each message, how long it took from its broadcast to its last delivery so far.</summary>
    public IEnumerable<TimeSpan> SlowestDeliveries => _messages.Values.Where(message => message.Id is not null).Select(message => message.LastDelivery - message.SentAt);

    /// <summary>A property that does not hold at the end, with the reason. Null when all hold.</summary>
    /// <param name="uniform">True or false to check uniform or plain agreement, whatever the specification says.</param>
    public (string Property, string Detail)? Lacking(bool? uniform = null)
    {
        var there = _members.Where(IsThere).ToList();
        if (_spec.Reliability is not Reliability.BestEffort)
        {
            var isUniform = uniform ?? _spec.IsUniform;
            var seen = new HashSet<string>(StringComparer.Ordinal);
            foreach (var by in isUniform ? _members : there)
            {
                foreach (var text in by.Texts.Where(text => (isUniform || by.TextsAsMember.Contains(text)) && seen.Add(text)))
                {
                    if (there.Find(member => !member.Has(text) && !member.IsExcused(_messages[text])) is { } without)
                        return (uniform is true ? "URB4 uniform agreement" : _names["4"], $"'{text.TrimEnd()}', which {by} delivered, was not delivered by {without}");
                }
            }
        }

        foreach (var (text, message) in _messages)
        {
            var hasLeft = message.SentAt <= _left.GetValueOrDefault(message.Node, TimeSpan.MinValue);
            if (message.WasRefused || hasLeft || message.Sender is not { } sender || !there.Contains(sender))
                continue;
            // Best effort requires the sender to reach all members that were there when it sent. From reliable on, agreement covers the others.
            if (there.Find(member => !member.Has(text) && !member.IsExcused(message)) is { } without)
                return (_names["1"], $"'{text.TrimEnd()}', which {message.Node} broadcast, was not delivered by {without}");
        }

        return null;
    }

    /// <summary>Total order that is not uniform: fails the run when the running members have not delivered in the same order.</summary>
    public void CheckOrderOfThoseThere()
    {
        if (!_spec.IsTotal || _spec.IsUniform)
            return;
        var there = _members.Where(IsThere).ToList();
        foreach (var one in there)
        {
            foreach (var other in there.Where(other => other != one))
            {
                var common = one.Texts.Where(other.Has);
                if (!common.SequenceEqual(other.Texts.Where(one.Has)))
                    _simulation.Fail(_names["order"], $"{one} and {other} delivered the same messages in two orders");
            }
        }
    }

    /// <summary>True for a message whose delivery by one member requires all others to deliver it.</summary>
    private bool BindsOthers(string text) => _members.Exists(member => _spec.IsUniform ? member.Has(text) : IsThere(member) && member.TextsAsMember.Contains(text));

    private bool IsThere(Member member) => Members.Contains(member.Node)
        && _simulation.Node(member.Node).CurrentLife?.Number == member.Life && MemberOf(member.Node, member.Life) == member;

    /// <summary>True for an incarnation that has been a member from the beginning without a break.</summary>
    private bool IsFirst(NodeId node, int life) => life == 1 && _founders.Contains(node) && !_left.ContainsKey(node);

    private Member MemberOf(NodeId node, int life) => _members.Last(member => member.Node == node && member.Life == life);

    private void Fail(string property, string detail) => _simulation.World.Fail(property, detail);

    /// <summary>One incarnation of a member.</summary>
    internal sealed class Member(BroadcastChecker checker, NodeId node, int life)
    {
        private readonly HashSet<string> _delivered = new(StringComparer.Ordinal);
        private readonly Dictionary<ParticipantId, long> _missedUpTo = [];
        private int? _place = 0;        // position in the uniform total order; null after a missed message
        private TimeSpan? _missedAt;    // total order: when messages were last missed; their senders are not known

        public NodeId Node => node;

        public int Life => life;

        public List<string> Texts { get; } = [];

        /// <summary>The messages that it has delivered since it last joined or was removed.</summary>
        public HashSet<string> TextsAsMember { get; } = [];

        /// <summary>For each incarnation of a sender, the last number that was delivered or missed.</summary>
        public Dictionary<ParticipantId, long> UpTo { get; } = [];

        /// <summary>For each incarnation of a sender, the last number that was delivered.</summary>
        public Dictionary<ParticipantId, long> DeliveredUpTo { get; } = [];

        /// <summary>The place of its latest delivery.</summary>
        public BroadcastCursor LastCursor { get; private set; }

        public bool Has(string text) => _delivered.Contains(text);

        /// <summary>True when this incarnation has reported the message as missed, or started after it was sent.</summary>
        public bool IsExcused(Message message) => message.Id is { } id
            ? checker._spec.IsTotal ? _missedAt >= message.SentAt : id.Sequence <= _missedUpTo.GetValueOrDefault(id.Origin) && !MustHave(message)
            : !checker.IsFirst(node, life);

        public void Leave() => TextsAsMember.Clear();

        public bool OnDelivered(Delivered m)
        {
            LastCursor = m.Cursor;
            if (m.Missed > 0)
                OnMissed(m);
            else
                OnMessage(m.Id, Encoding.UTF8.GetString(m.Payload.Span));
            return true;
        }

        public override string ToString() => life == 1 ? node.Value : $"{node} in its run {life}";

        private void OnMissed(Delivered m)
        {
            checker._simulation.Reached("a member missed what was cut");
            if (checker._spec.IsTotal ? checker.IsFirst(node, life) && !checker.MayMiss : checker._messages.Any(sent => IsMissed(sent.Value, m.Id) && MustHave(sent.Value) && checker.BindsOthers(sent.Key)))
                checker.Fail("Present Members Miss Nothing", $"{this} missed {m.Missed} messages up to {m.Id}");
            (_place, _missedAt) = (null, checker._simulation.Now);
            if (!checker._spec.IsTotal)
                _missedUpTo[m.Id.Origin] = UpTo[m.Id.Origin] = Math.Max(UpTo.GetValueOrDefault(m.Id.Origin), m.Id.Sequence);
        }

        /// <summary>True when this incarnation must not miss the message: it was there from the beginning, or its view was whole when the message was sent.</summary>
        private bool MustHave(Message message) => !checker.MayMiss && (checker.IsFirst(node, life) || message.SentAt > checker.WholeSince.GetValueOrDefault(node, TimeSpan.MaxValue));

        private bool IsMissed(Message message, MessageId upTo) =>
            message.Id is { } id && id.Origin == upTo.Origin && id.Sequence <= upTo.Sequence && id.Sequence > UpTo.GetValueOrDefault(id.Origin);

        private void OnMessage(MessageId id, string text)
        {
            checker._simulation.Record(node, $"delivers '{text.TrimEnd()}'");
            checker.Deliveries++;
            if (!checker.WasBroadcast(id, text))
            {
                checker.Fail(checker._names["3"], $"{this} delivered '{text.TrimEnd()}' as {id}, which no member broadcast");
                return;
            }

            if (checker._spec.IsByzantine && !checker._bodies.TryAdd(id, text) && checker._bodies[id] != text)
                checker.Fail(checker._names["consistency"], $"{this} delivered '{text.TrimEnd()}' as {id}, and another member '{checker._bodies[id].TrimEnd()}'");
            var message = checker._messages[text];
            message.Id = id;
            message.LastDelivery = checker._simulation.Now;
            if (!_delivered.Add(text))
                checker.Fail(checker._names["2"], $"{this} delivered '{text.TrimEnd()}' twice");
            Texts.Add(text);
            TextsAsMember.Add(text);
            var before = UpTo.GetValueOrDefault(id.Origin);
            var mayJump = checker._spec.IsTotal && _missedAt is not null;
            if (checker.IsFifo && (mayJump ? id.Sequence <= before : id.Sequence != before + 1))
                checker.Fail(checker._names["FRB5"], $"{this} delivered {id} after number {before}");
            if (!mayJump)
                CheckPast(id, message);
            UpTo[id.Origin] = DeliveredUpTo[id.Origin] = Math.Max(before, id.Sequence);
            if (checker._spec.IsTotal && checker._spec.IsUniform)
                CheckPlace(text);
            checker.Delivered?.Invoke(node, text);
        }

        private void CheckPast(MessageId id, Message message)
        {
            foreach (var (origin, last) in message.Past ?? [])
            {
                if (UpTo.GetValueOrDefault(origin) < last)
                    checker.Fail(checker._names["CRB5"], $"{this} delivered {id} after number {UpTo.GetValueOrDefault(origin)} of {origin}, but the sender of {id} had delivered number {last} before it");
            }
        }

        private void CheckPlace(string text)
        {
            var order = checker._order;
            _place ??= order.IndexOf(text) is >= 0 and var found ? found : order.Count;
            if (_place == order.Count)
                order.Add(text);
            if (order[_place.Value] != text)
                checker.Fail(checker._names["order"], $"place {_place + 1} has '{text.TrimEnd()}' at {this}, elsewhere '{order[_place.Value].TrimEnd()}'");
            _place++;
        }
    }

    /// <summary>A message that was broadcast.</summary>
    internal sealed class Message(NodeId node, Member? sender, Dictionary<ParticipantId, long>? past, TimeSpan sentAt)
    {
        public NodeId Node => node;

        /// <summary>While this incarnation runs, all members must deliver the message. Null when they need not.</summary>
        public Member? Sender { get; set; } = sender;

        public Dictionary<ParticipantId, long>? Past => past;

        public TimeSpan SentAt => sentAt;

        public MessageId? Id { get; set; }

        public bool WasRefused { get; set; }

        public TimeSpan LastDelivery { get; set; }
    }
}
