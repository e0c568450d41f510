using Akka.Actor;
using Akka.Event;

namespace Actors.Broadcast;

/// <summary>This part sets up the authenticated links. It stores nothing for a message without a proven sender.</summary>
internal sealed partial class BrachaParticipant
{
    private readonly AuthenticatedLinks _links;
    private ulong _warnedOf;        // one bit for each member

    protected override BroadcastView KnownView
    {
        get
        {
            ParticipantId[] met = [.. _others.Select(member => _links.OfferOf(member.Node)?.From).OfType<ParticipantId>().Append(Id).Order()];
            return new BroadcastView(1, met, met.Length == _members.Count);
        }
    }

    /// <summary>Sends this run's key to each silent member, because one side of that link may lack the key of the other.</summary>
    private void OfferLinks()
    {
        foreach (var member in _others)
        {
            if (!member.WasHeard)
                Tell(member, _links.Offer with { Asks = true });
            member.WasHeard = false;
        }
    }

    private void OnUnchecked(BroadcastMessage message)
    {
        if (!_members.TryGetValue(message.From.Node, out var from))
        {
            Refuse("not a member", message.From);
        }
        else if (message is LinkOffer offer)
        {
            OnOffer(from, offer);
        }
        else if (message is Authenticated envelope && _links.Open(envelope) is { } content)
        {
            from.WasHeard = true;
            OnAuthentic(from, content);
        }
        else
        {
            Refuse("not authentic", message.From);
        }
    }

    private void OnOffer(Member from, LinkOffer offer)
    {
        if (from == _self)
        {
            if (offer.From.Incarnation > Id.Incarnation && _links.IsGenuine(offer))
                RequireLatest(offer.From);
            return;
        }

        var known = _links.OfferOf(from.Node);
        if (offer.From.Incarnation < known?.From.Incarnation)
        {
            // The node may have lost its memory of later runs. Its own signature proves to it that it must start above them.
            Refuse("an old incarnation", offer.From);
            Tell(from, known);
            return;
        }

        if (offer.Asks)
            Tell(from, _links.Offer);
        if (offer.From != known?.From)
            Link(from, offer);
    }

    private void Link(Member member, LinkOffer offer)
    {
        if (!_links.Accept(offer))
        {
            RefuseRun(member, "not authentic", "its signature does not match the public key that this node has for that member");
            return;
        }

        if (!member.Account.Begin(offer.From))
            RefuseRun(member, "too many runs", $"that member has broadcast in {SenderAccount.MaxRuns} runs; restart this node to accept more");
        foreach (var stream in Streams)
            stream.DropClaims(member.Rank);
        SendDigest(member);
    }

    /// <summary>Warns once for each member, so that a liar cannot fill the log.</summary>
    private void RefuseRun(Member member, string reason, string why)
    {
        Refuse(reason, member.Node);
        if ((_warnedOf & (1UL << member.Rank)) == 0)
            Log.Warning("[{0}] a run of {1} is refused: {2}", Settings.Id, member.Node, why);
        _warnedOf |= 1UL << member.Rank;
    }

    private void Send(BroadcastMessage message, params ReadOnlySpan<Member> to)
    {
        var content = Authenticated.ContentOf(message);
        foreach (var member in to)
        {
            if (_links.Seal(member.Node, content) is { } envelope)
                Tell(member, envelope);
        }
    }

    private void Tell(Member to, BroadcastMessage message) => Environment.Peers.Participant(to.Node, Settings.Id).Tell(message, ActorRefs.NoSender);
}
