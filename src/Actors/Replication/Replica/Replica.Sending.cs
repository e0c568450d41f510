using Actors.Membership;
using Actors.Storage;
using Akka.Actor;

namespace Actors.Replication;

/// <summary>What a replica sends to its followers: entries, heartbeats, and the rounds that confirm reads.</summary>
/// <remarks>Every primary works like this, whether its views come from elections or from the directory. A link of a chain has one follower, and overrides what differs.</remarks>
internal abstract partial class Replica
{
    protected readonly Followers _followers = new();        // of a primary; empty in a chain
    protected readonly ReadRounds _reads = new();
    private readonly DataGrowth _growth;
    protected long _number;         // the number of the last message to a follower: entries, heartbeats and read rounds share one count
    private bool _isPumping;

    /// <summary>Sends new entries after the requests that are in the mailbox already, so that these join the batch.</summary>
    protected void PumpSoon()
    {
        if (_isPumping)
            return;
        _isPumping = true;
        Self.Tell(Pump.Instance);
    }

    /// <summary>The pump message has come through the mailbox, or no longer matters.</summary>
    protected void EndPump() => _isPumping = false;

    protected virtual void OnPump()
    {
        EndPump();
        _store.Save();
        var begins = _reads.MayBegin(AnsweredByQuorum);
        if (begins)
            _reads.Begin(_number);
        ShipToAll(greet: begins);
        AdvanceReads();
    }

    protected virtual void OnAppended(Appended m)
    {
        if (_followers.Find(m.From) is not { } follower)
            return;
        Note(follower, m);
        var wasLeader = IsLeader;
        AdvanceCommit();
        if (wasLeader && !IsLeader)
            return;     // the commit has ended this replica's leadership
        AdvanceReads();
        PromoteIfCaughtUp(follower);
        if (MaySend)
            Ship(follower, greet: false);
    }

    protected virtual void OnMismatch(Mismatch m)
    {
        if (MaySend && _followers.Find(m.From) is { } follower)
            GoBack(follower, m);
    }

    /// <summary>Commits the entries that the group's commit rule allows, and answers the clients that wait for them.</summary>
    protected abstract void AdvanceCommit();

    /// <summary>Makes a learner a member when it keeps up with the commits.</summary>
    protected abstract void PromoteIfCaughtUp(Progress learner);

    // ---- Reads ----

    /// <summary>The highest message number that a quorum of followers has answered. Without these followers no other primary can begin to serve.</summary>
    protected virtual long AnsweredByQuorum => 0;

    /// <summary>True when the state here contains everything that earlier primaries have committed.</summary>
    protected virtual bool MayAnswerReads => false;

    public virtual bool HasLatest => IsLeader && MayAnswerReads;

    /// <summary>Adds a linearizable read to the waiting ones, or refuses it.</summary>
    protected virtual Reply? QueueRead(Requests m, in Request request)
    {
        if (_settings.IsLossy)
            return _clients.Refusal(m, request, Outcome.Failed, "the group is lossy (durability = memory): it has no barrier reads");
        if (_reads.Count >= _settings.MaxPendingEntries)
            return _clients.Refusal(m, request, Outcome.Overloaded, $"{_reads.Count} reads are waiting already");
        _reads.Add(_number, m.ReplyTo, request);
        PumpSoon();
        return null;
    }

    /// <summary>Asks for a round without a read. A round above the returned number confirms that this replica leads now.</summary>
    protected virtual long DemandReadRound()
    {
        _reads.Demand();
        return _number;
    }

    protected void AdvanceReads()
    {
        var someoneWaits = _reads.Count > 0 || _admission.HoldsRefusals;
        if (!someoneWaits || !MayAnswerReads)
            return;
        var answered = AnsweredByQuorum;
        _admission.ReleaseRefusals(answered);
        _clients.SendReplies(_reads.Answer(answered, _clients.ReadNow));
        if (_reads.MayBegin(answered))
            PumpSoon();
    }

    // ---- The age of stale reads ----

    /// <summary>The time as of which the members have confirmed the state here. Never for a replica that relies on its leader.</summary>
    /// <param name="now">The time up to which this replica is in the epoch.</param>
    /// <param name="receiver">A follower that counts as in the epoch now, because it will otherwise refuse the message.</param>
    protected abstract TimeSpan ConfirmedByMembers(TimeSpan now, Progress? receiver);

    /// <summary>See <see cref="Append.Stamps"/>.</summary>
    protected virtual TimeSpan ConfirmedTo(Progress follower) => ConfirmedByMembers(Now, follower);

    /// <summary>Called at each heartbeat too, so that a replica still knows its age when it has lost its role.</summary>
    protected void ConfirmFreshness(TimeSpan now)
    {
        if (!IsClosed)
            _freshness.Confirm(ConfirmedByMembers(now, receiver: null));
    }

    private FreshnessStamps StampsFor(PeerClock receiver, TimeSpan confirmed) =>
        _freshness.StampsFor(receiver, IsClosed ? Freshness.Never : confirmed, Now);

    // ---- Entries ----

    /// <summary>False while the promise of the present epoch is not durable, or while the disk stalls, because the others should then go on without this replica.</summary>
    protected virtual bool MaySend => true;

    protected Progress NewFollower(MemberId id) => new(id, _log.Last.Index + 1, new Lag(_settings, Now), Now);

    protected void ShipToAll(bool greet)
    {
        if (!MaySend)
            return;
        foreach (var follower in _followers.All)
        {
            // A follower answers entries after its sync, and an empty message at once. So reads need not wait for a slow disk.
            if (greet && _context.SyncsSlowly)
                Ship(follower, greet: false);
            Ship(follower, greet && ConfirmsReads(follower));
        }
    }

    /// <summary>False for a follower whose answer the next round of reads can do without.</summary>
    protected virtual bool ConfirmsReads(Progress follower) => true;

    /// <summary>Greets each follower, unless it has just been sent entries and has just been heard.</summary>
    /// <remarks>Entries say all that a heartbeat says, but their answer waits for the follower's disk.</remarks>
    protected void SendHeartbeats()
    {
        if (!MaySend)
            return;
        _retention.NoteHeldByAll(HeldByAllNodes);
        var lately = Now - (_settings.HeartbeatInterval / 4);       // so a silence is at most a quarter longer
        foreach (var follower in _followers.All)
            Ship(follower, greet: follower.SentAt < lately || follower.HeardAt < lately);
    }

    protected void MeasureLag() =>
        _meter.Lag(Array.ConvertAll(_followers.All, follower => (follower.Id.Node, _log.Last.Index - follower.Match)));

    /// <summary>The highest index that may be sent to another replica.</summary>
    protected virtual long Sendable => _log.Last.Index;

    /// <summary>See <see cref="Append.Floor"/>.</summary>
    protected virtual long Floor => 0;

    /// <summary>See <see cref="Append.Callers"/>.</summary>
    protected virtual IReadOnlyList<Caller> CallersOf(IReadOnlyList<LogEntry> entries) => [];

    /// <summary>Sends as many entries as the window allows. With <paramref name="greet"/> at least an empty message is sent, and the follower answers with the entries that it holds.</summary>
    protected void Ship(Progress progress, bool greet)
    {
        if (!SendEntries(progress) && greet)
            SendTo(progress, []);
    }

    private bool SendEntries(Progress progress)
    {
        if (progress.LacksState)
            return false;
        var sent = false;
        progress.NotBefore(_log.Base.Position.Index + 1);
        if (progress.Outgoing is not null)
            return SendParts(progress);
        while (progress.Next <= Sendable && progress.HasRoom(_settings.WindowBytes) && IsWorthSending(progress))
        {
            if (Spares(progress))
                break;
            var entries = _log.Slice(progress.Next, Sendable, GroupSettings.MaxBatchBytes);
            if (EntryPart.IsNeededFor(entries[0]))
            {
                progress.Outgoing = new OutgoingEntry(entries[0], _settings, Now);
                return SendParts(progress);
            }

            SendTo(progress, entries);
            sent = true;
        }

        return sent;
    }

    private bool IsWorthSending(Progress progress) =>
        !progress.IsBusy(_context.SyncsSlowly) || _log.HasBatch(progress.Next, GroupSettings.MaxBatchBytes);

    private Append NewAppend(Progress progress, IReadOnlyList<LogEntry> entries)
    {
        var (previous, hash) = _log.At(Math.Max(progress.Next - 1, _log.Base.Position.Index));
        return new Append(_settings.Id, Epoch, Id, progress.Id, ++_number, previous, hash, _commit, LeasePromiseAskedBy(_number), entries)
        {
            Traces = _traces.Of(entries),
            IdleRun = IdleRunToldBy(_number),
            Floor = Floor,
            Applied = _applier.Position.Index,
            HeldByAll = _retention.HeldByAll,
            Part = progress.Outgoing?.Probe,
            Stamps = StampsFor(progress.Clock, ConfirmedTo(progress)),
        };
    }

    private void SendTo(Progress progress, IReadOnlyList<LogEntry> entries)
    {
        var append = NewAppend(progress, entries);
        if (entries.Count > 0)
        {
            append = append with { Callers = CallersOf(entries) };
            progress.Sent(entries[^1].Index, BytesOf(entries), Now);
        }

        Send(progress.Id.Node, append);
    }

    /// <summary>The promise that message <paramref name="number"/> asks for. See <see cref="Append.Promise"/>.</summary>
    protected virtual TimeSpan LeasePromiseAskedBy(long number) => TimeSpan.Zero;

    /// <summary>See <see cref="Append.IdleRun"/>.</summary>
    protected virtual long IdleRunToldBy(long number) => 0;

    protected static int BytesOf(IReadOnlyList<LogEntry> entries)
    {
        var bytes = 0;
        for (var i = 0; i < entries.Count; i++)
            bytes += entries[i].Bytes;
        return bytes;
    }

    /// <summary>Sends again from the place where the follower's log agrees with this one. Offers the state when that place is cut here.</summary>
    protected void GoBack(Progress progress, Mismatch m)
    {
        progress.Space = m.Space;
        progress.ForgetIfLost(m.Number, m.Last.Index);
        var rewound = progress.Rewind(m.Number, _log.LastAtOrBefore(m.Last.Epoch, m.Last.Index).Index + 1, Now);
        if (m.Last.Index < _log.Base.Position.Index && m.Space.IsExhaustedAt(0))
            WithholdState(progress);
        else if (m.Last.Index < _log.Base.Position.Index)
            OfferState(progress);
        else if (rewound)
        {
            Ship(progress, greet: true);
            progress.Resent(_number);
        }
    }

    /// <summary>Notes the entries that a follower reports as durable. A state transfer to the follower ends when it has the state.</summary>
    protected virtual void Note(Progress progress, Appended m)
    {
        InvariantViolation.Require(m.Durable <= _log.Last.Index, $"{m.From} acknowledges {m.Durable}, the log ends at {_log.Last}");
        progress.Acknowledged(m.Number, m.Durable, Now);
        progress.LevelKnown = m.LevelKnown;
        progress.Disk = m.Disk;
        progress.Clock = new PeerClock(m.Stamps.Sent, Now);
        progress.ConfirmedAt = Freshness.Later(progress.ConfirmedAt, _freshness.ConfirmedBy(m.Stamps, Now));
        progress.Space = m.Space;
        _inspection.Divergences.OnReport(m.From.Node, m.Applied, _applier.AppliedHash);
        if (progress.LacksState && m.Durable >= _log.Base.Position.Index)
            EndTransferTo(progress);
        if (progress.Match >= _commit)
            progress.CaughtUp();
    }

    /// <summary>Tells a follower to fetch the state. Each heartbeat repeats the offer until the follower has the state.</summary>
    protected virtual void OfferState(Progress progress)
    {
        progress.LacksState = true;

        // The log may be cut up to a flush that a slow disk has not stored yet.
        var isStored = _applier.StoredIndex >= _log.Base.Position.Index;
        if (isStored || _transfer.Senders.FindOffer(progress.Id) is not null)
            Send(progress.Id.Node, _transfer.Senders.Offer(progress.Id));
    }

    private void EndTransferTo(Progress progress)
    {
        progress.TookState(_log.Last.Index, Math.Max(_log.Bytes, _settings.LogLimitBytes));
        _transfer.Senders.Stop(progress.Id);
    }

    // ---- What the log must keep for the followers ----

    public virtual long HeldByFollowers => _followers.Count == 0 ? long.MaxValue : _followers.All.Min(follower => follower.Match);

    public long HeldByLiveFollowers => _followers.All.Where(IsLive).Select(follower => follower.Match).Append(long.MaxValue).Min();

    public virtual long KeptFrom =>
        _followers.Count == 0 ? long.MaxValue : _followers.All.Min(follower => follower.KeptFrom(_log.Last.Index, _log.Bytes));

    public virtual long HeldByAllNodes => IsLeader && View!.Nodes.All(IsSelfOrFollower) ? Math.Min(_commit, HeldByFollowers) : 0;

    private bool IsLive(Progress follower) => IsHeard(follower) && !follower.IsSpared && follower.Match >= _log.Base.Position.Index;

    private bool IsSelfOrFollower(NodeId node) => node == _environment.Node || Array.Exists(_followers.All, each => each.Id.Node == node);

    // ---- Followers with full disks ----

    public ReadOnlySpan<Progress> Followers => _followers.All;

    public virtual Progress? NextLink => null;

    public bool CanAcknowledge(Progress follower) => IsHeard(follower) && !follower.LacksState;

    protected virtual bool IsHeard(Progress follower) => SilenceSince(follower.HeardAt) < ForDisks(_settings.KickAfter);

    /// <summary>True when entries are committed without this follower.</summary>
    protected abstract bool CanDoWithout(Progress follower);

    /// <summary>True for a learner that must not become a member. It would take some more data before each removal.</summary>
    protected bool StaysOut(Progress learner) => learner.Space.IsExhaustedAt(0) && _store.Space < SpaceLevel.Full && CanDoWithout(learner);

    /// <summary>True when the follower gets no further entries for now, because it has no space for the next batch.</summary>
    private bool Spares(Progress follower)
    {
        if (!follower.Space.IsExhaustedAt(0) || !CanDoWithout(follower))
            follower.IsSpared = false;
        else if (!follower.IsSpared)
            follower.IsSpared = _log.Slice(follower.Next, Sendable, GroupSettings.MaxBatchBytes).Any(_growth.AddsData);
        return follower.IsSpared;
    }

    // A transfer that waits would keep a snapshot and the log, and so fill this disk too.
    private void WithholdState(Progress follower)
    {
        follower.IsSpared = true;
        follower.LacksState = false;
        _transfer.Senders.Stop(follower.Id);
    }

    protected sealed class Pump : INoSerializationVerificationNeeded
    {
        public static readonly Pump Instance = new();
    }
}
