namespace Actors.Broadcast;

/// <summary>This part repairs what links have lost. Digests tell a member that it waits for a message. It then asks for the votes, and for the body.</summary>
internal sealed partial class BrachaParticipant
{
    private long _unreportedBytes;      // delivered since the last digest to all

    private void OnDigestTick()
    {
        OfferLinks();
        SendDigest(_others);
    }

    private void SendDigest(params ReadOnlySpan<Member> to)
    {
        if (to.Length == _others.Length)
            _unreportedBytes = 0;
        foreach (var extents in Streams.Select(stream => stream.Extent).Where(extent => extent.Top > 0).Chunk(Frames.Entries).DefaultIfEmpty([]))
            Send(new Digest(Settings.Id, Id, false, extents), to);
    }

    private void OnClaims(Member from, IReadOnlyList<Extent> extents, long forgotten)
    {
        foreach (var extent in extents)
        {
            if (_members.GetValueOrDefault(extent.Origin.Node)?.Account.Witness(extent.Origin, from.Rank) is not { } stream)
                continue;
            stream.Claim(from.Rank, extent, forgotten);
            if (!stream.Waits)
                continue;
            var before = stream.Delivered;
            SkipForgotten(stream);
            Advance(stream, before);
        }
    }

    private void SkipForgotten(BrachaStream stream)
    {
        var missed = stream.SkipForgotten(Now, Settings.StabilityTimeout);
        if (missed == 0)
            return;
        Miss(stream.Origin, stream.Delivered, missed);
        for (var sequence = stream.Delivered - missed + 1; stream == _own && sequence <= Math.Min(stream.Delivered, _sequence); sequence++)
            Settle(new MessageId(Id, sequence));
    }

    /// <summary>Asks at once for what surely exists, and plans to ask later for anything else that the stream waits for.</summary>
    private void CatchUp(BrachaStream stream, bool hasAdvanced)
    {
        if (!stream.Waits)
            return;
        PlanRepair();
        if (stream.Next is { LacksBody: true } && stream.Pulled <= stream.Delivered)
            PullBodies(stream);
        else if (hasAdvanced && stream.Next is null && stream.IsBehind)
            AskForVotes(stream);
    }

    private void OnRepairTick()
    {
        foreach (var stream in Streams.Where(stream => stream.Waits))
        {
            PlanRepair();
            if (!stream.Repair.IsDue(Now, Settings))
                continue;
            AskForVotes(stream);
            if (stream == _own)
                SendDigest(_others);        // the others may not know of the message at all
            if (stream.Next is { LacksBody: true })
                PullBodies(stream);
        }
    }

    private void AskForVotes(BrachaStream stream) => Send(new Repeat(Settings.Id, Id, stream.Origin, stream.Delivered), _others);

    /// <summary>Asks one voter for the decided bodies, and more voters after each failure. Correct members that have echoed a body hold it.</summary>
    private void PullBodies(BrachaStream stream)
    {
        var lacking = stream.LackingBodies;
        var voters = _others.Where(member => stream.Next!.HasVoteOf(member.Rank)).ToArray();
        Random.Shuffle(voters);
        stream.Pulled = lacking[^1];
        Send(new Pull(Settings.Id, Id, stream.Origin, lacking), voters.AsSpan(0, Math.Min(voters.Length, stream.Repair.Requests + 1)));
    }

    private void OnRepeat(Member from, Repeat m)
    {
        if (Find(m.Origin) is not { } stream)
            return;
        if (stream.Forgotten > m.After)
            Send(new Cut(Settings.Id, Id, stream.Forgotten, [stream.Extent]), from);
        var (echoes, readies) = stream.VotesAfter(Math.Max(m.After, stream.Forgotten));
        if (stream == _own)
            SendBodies(from, stream, echoes.Select(vote => vote.Id.Sequence));
        SendVotes(echoes, readies, from);
    }

    private void OnPull(Member from, Pull m)
    {
        if (Find(m.Origin) is { } stream)
            SendBodies(from, stream, m.Sequences);
    }

    private void SendBodies(Member to, BrachaStream stream, IEnumerable<long> sequences)
    {
        foreach (var frame in Frames.Of(sequences.Select(stream.BodyOf).OfType<Item>()).Take(Frames.InAnswer))
            Send(new Data(Settings.Id, Id, true, frame), to);
    }
}
