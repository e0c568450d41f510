using Actors.Membership;
using Akka.Actor;
using Akka.Event;

namespace Actors.Broadcast;

/// <summary>This part chooses the sequencer. The sequencer's heartbeats also start here.</summary>
internal sealed partial class SequencedParticipant
{
    protected override void OnFounded()
    {
        // One founder stands for election at once. If it fails, the others stand after their election timeout.
        if (MayStand && !View!.IsFounding)
            StandSoon();
        else if (MayStand && Founders.Min(founder => founder.Node) == Id.Node)
            Stand();
        else
            PutElectionOff();
    }

    protected override void OnPeerChanged(Peer peer)
    {
        if (_followers.ContainsKey(peer.Node) && !peer.Met)
        {
            _followers[peer.Node] = new Follower { Next = _log.Last.Index + 1 };
            SendOrder(peer, evenIfNothing: true);
        }

        if (peer == _sequencer && (peer.IsSuspected || !peer.Met))
        {
            _sequencer = peer.IsSuspected ? _sequencer : null;
            StandSoon();
        }

        LeadWhenPromised();
    }

    /// <summary>True when this member cannot have forgotten an earlier promise. Only then may it give one.</summary>
    private bool MayPromise => IsUniform ? Counts : Founders.Count > 0;

    /// <summary>True when this member may become the sequencer. Its order must include everything that any founder had when the group was founded again.</summary>
    private bool MayStand => MayPromise && _log.Last >= View!.After;

    /// <summary>True when another sequencer may be chosen. Without uniformity (crash-stop), silence is not enough: the sequencer must be known to have crashed.</summary>
    private bool IsSequencerGone => _sequencer is null || _sequencer.IsSuspected || IsUniform;

    private void OnHeartbeatTick()
    {
        if (_isSequencer)
        {
            foreach (var peer in Peers.Where(peer => Now - _followers[peer.Node].SentAt >= Settings.HeartbeatInterval))
                SendOrder(peer, evenIfNothing: true);
            ForgetAsSequencer();
            return;
        }

        if (_sequencer is not null && _unordered.Count > 0 && Now - _submittedAt >= _sequencer.RoundTrip.Timeout)
            SubmitAgain(_sequencer);
        if (MayStand && IsSequencerGone && Now >= _electionDueAt)
            Stand();
    }

    private void SubmitAgain(Peer sequencer)
    {
        sequencer.RoundTrip.Expired();
        _wasSubmittedAgain = true;
        _submitted = _log.OrderedOf(Id);
        _submittedAt = Now;
        Submit();
    }

    private void PutElectionOff() => _electionDueAt = Now + Settings.ElectionTimeout * (1 + Random.NextDouble());

    private void StandSoon() => _electionDueAt = Now + Settings.HeartbeatInterval * Random.NextDouble();

    private void Stand()
    {
        Enter(_epoch.Next(), sequencer: null);
        _promisedTo = Id.Node;
        _promises = OwnBit;
        PutElectionOff();
        SendToAll(new Propose(Settings.Id, Id, _epoch, _log.Last));
        LeadWhenPromised();
    }

    private void OnPropose(Peer peer, Propose m)
    {
        var isNew = m.Epoch > _epoch;
        if (isNew && IsUniform && _sequencer is { IsSuspected: false } && _sequencer != peer && Now - _heardSequencerAt < Settings.ElectionTimeout)
            return;     // the sequencer works: a member that was cut off for a while must not replace it
        if (isNew)
            Enter(m.Epoch, sequencer: null);
        var granted = (isNew || _promisedTo == peer.Node) && MayPromise && !_isSequencer && m.Last >= _log.Last && m.Last >= View!.After;
        if (granted)
        {
            _promisedTo = peer.Node;
            PutElectionOff();
        }
        else if (m.Last < _log.Last)
        {
            StandSoon();
        }

        Send(peer, new Promised(Settings.Id, Id, _epoch, granted));
    }

    private void OnPromised(Peer peer, Promised m)
    {
        if (m.Epoch > _epoch)
        {
            Enter(m.Epoch, sequencer: null);
            PutElectionOff();
            return;
        }

        if (!m.Granted || _promisedTo != Id.Node || _isSequencer || (IsUniform && !CountsAsFounder(peer)))
            return;
        _promises |= peer.Bit;
        LeadWhenPromised();
    }

    private void LeadWhenPromised()
    {
        if (_isSequencer || _promisedTo != Id.Node || _sequencer is not null)
            return;
        // Without uniformity, a place is final as soon as one member has it. So every member that is present must promise.
        var isEnough = IsUniform ? IsMajority(_promises) : Peers.All(peer => !peer.Met || peer.IsSuspected || (_promises & peer.Bit) != 0);
        if (isEnough)
            Lead();
    }

    private void Lead()
    {
        if (_epoch == Epoch.Zero)
            _epoch = _epoch.Next();
        _isSequencer = true;
        foreach (var peer in Peers)
            _followers[peer.Node] = new Follower { Next = _log.Last.Index + 1 };
        Log.Info("[{0}] {1} is the sequencer of epoch {2}", Settings.Id, Id.Node, _epoch);
        _log.Append(new Place(_epoch, null));
        _commitIsNews = true;
        Order();
    }

    /// <summary>The only method that changes the epoch.</summary>
    private void Enter(Epoch epoch, Peer? sequencer)
    {
        (_epoch, _sequencer, _isSequencer) = (epoch, sequencer, false);
        (_promisedTo, _promises) = (default, 0);
        (_submitted, _acknowledged) = (0, 0);
        _followers.Clear();
    }

    private void Follow(Peer sequencer, Epoch epoch)
    {
        if (epoch > _epoch || _sequencer != sequencer)
        {
            Enter(epoch, sequencer);
            QueueFlush(TimeSpan.Zero);      // sends the new sequencer all own messages that are not delivered yet, in order
        }

        _heardSequencerAt = Now;
        PutElectionOff();
    }

    /// <summary>What the sequencer knows about another member.</summary>
    private sealed class Follower
    {
        /// <summary>The member's order matches the sequencer's up to this index.</summary>
        public long Match { get; set; }

        /// <summary>The index of the next place to send.</summary>
        public long Next { get; set; }

        /// <summary>The member has delivered up to this index.</summary>
        public long Delivered { get; set; }

        public TimeSpan SentAt { get; set; }

        public TimeSpan? RewoundAt { get; set; }
    }

    private sealed class HeartbeatTick : INoSerializationVerificationNeeded
    {
        public static readonly HeartbeatTick Instance = new();
    }
}
