using Actors.Membership;

namespace Actors.Broadcast;

/// <summary>This part makes a view whole: the members tell each other which messages they have, and fetch those that they lack.</summary>
internal sealed partial class SpreadParticipant
{
    private const int MaxBehindGaps = 512;      // a member with more of them does not answer until it has fewer

    private readonly SortedDictionary<NodeId, Present> _present = [];      // for each other member, what it had when it entered the view
    private readonly SortedSet<NodeId> _haveAll = [];
    private bool _hasAll;
    private bool _isWhole = true;

    protected override bool IsWhole => _isWhole;

    protected override void OnView(GroupView? before)
    {
        var isOther = 0UL;      // members with a new incarnation: what their earlier ones had does not count for them
        foreach (var member in View!.Members)
            isOther |= before?.Members.Contains(member) is true ? 0 : 1UL << RankOf(member.Node);
        _holdings.Drop(isOther);
        if (Counts)
            _holdings.AddToItems(OwnBit);
        _present.Clear();
        _haveAll.Clear();
        _lackedBy.Clear();
        (_hasAll, _isWhole) = (View.IsFounding, View.IsFounding);
        MakeWhole();
        if (Counts && !_isWhole)
            TellAll(asks: true);
        DeliverWhatIsReady();
    }

    protected override void OnViewTick()
    {
        base.OnViewTick();
        if (Counts && !_isWhole)
            TellAll(asks: true);
    }

    protected override bool ConfirmOwnMessages()
    {
        var lacking = Peers.Where(peer => peer.Has.GetValueOrDefault(Id) < _sequence).ToList();
        lacking.ForEach(peer => Send(peer, DigestNow(asks: true)));
        return Pending == 0 && lacking.TrueForAll(IsLeftOut);
    }

    private void TellAll(bool asks)
    {
        foreach (var peer in Peers)
            Tell(peer, asks);
    }

    private void Tell(Peer peer, bool asks)
    {
        MessageId[] behindGaps = [.. _streams.All.SelectMany(stream => stream.BehindGap()).Take(MaxBehindGaps + 1)];
        if (behindGaps.Length <= MaxBehindGaps)
            Send(peer, new Present(Settings.Id, Id, _hasAll, asks, ExtentsNow(), behindGaps));
    }

    private void OnPresent(Peer peer, Present m)
    {
        if (View is null || m.InView != View.Number)
        {
            SayHello(peer.Node, asks: View is null || m.InView > View.Number);
            return;
        }

        if (!CountsAsFounder(peer))
            return;
        Take(peer, m.Extents);
        foreach (var id in m.BehindGaps)
        {
            NoteHolder(peer, id);
            StreamOf(id.Origin)?.Announce(id.Sequence, Now);
        }

        _present.TryAdd(peer.Node, m);
        if (m.HasAll && _haveAll.Add(peer.Node))
            peer.IsCutOff = false;
        MakeWhole();
        if (m.Asks && Counts)
            Tell(peer, asks: false);
        DeliverWhatIsReady();
    }

    private void MakeWhole()
    {
        if (_isWhole || !Counts)
            return;
        if (IsOpen && LacksState && TakesState && Peers.Count > 0)
            return;     // the members that have the state may leave as soon as the view is whole
        if (!_hasAll && Peers.All(peer => _present.TryGetValue(peer.Node, out var present) && HasAllOf(present)))
        {
            _hasAll = true;
            TellAll(asks: true);
        }

        _isWhole = _hasAll && Peers.All(peer => _haveAll.Contains(peer.Node));
    }

    // A message's incarnation may be too old to have a stream. Such messages do not count.
    private bool HasAllOf(Present present) =>
        present.Extents.All(extent => _streams.Find(extent.Origin) is not { } stream || stream.UpTo >= extent.UpTo)
        && present.BehindGaps.All(id => _streams.Find(id.Origin) is not { } stream || stream.Contains(id.Sequence));
}
