using Actors.Membership;
using Actors.Timing;
using Akka.Actor;

namespace Actors.Replication.Client;

/// <summary>Fetches the large answers of one client in parts, the oldest answer first.</summary>
/// <param name="askAgain">Repeats a read when the client can no longer fetch its answer.</param>
internal sealed class AnswerDownloads(GroupId group, string address, IPeers peers, Action<Call> askAgain)
{
    /// <summary>The parts that may be on their way. More would hold up the heartbeats and entries on the same connection.</summary>
    private const int Window = 16;

    /// <summary>After so many timeouts in a row, the holder counts as gone.</summary>
    private const int MaxTimeouts = 3;

    private static readonly TimeSpan MinTimeout = TimeSpan.FromMilliseconds(200);

    private readonly List<Download> _downloads = [];

    public bool IsEmpty => _downloads.Count == 0;

    public IEnumerable<Call> Calls => _downloads.Select(download => download.Call);

    /// <param name="reply">The reply for the caller, without its payload.</param>
    public void Begin(Call call, AnswerOffer offer, GroupReply reply, TimeSpan now)
    {
        _downloads.Add(new Download(call, offer, reply));
        FillWindow(now);
    }

    /// <summary>Frees the holder's memory, unless the answer is being fetched.</summary>
    public void Release(AnswerOffer offer)
    {
        if (!_downloads.Exists(download => download.Offer.Id == offer.Id && download.Offer.Holder == offer.Holder))
            Fetch(offer, FetchAnswer.Release);
    }

    public void OnPart(AnswerPart part, TimeSpan now)
    {
        var place = _downloads.FindIndex(download => download.Offer.Id == part.Id && download.Asked.Contains(part.Offset));
        if (place < 0)
            return;
        var download = _downloads[place];

        // The parts of later answers wait behind this one, so they are not overdue.
        foreach (var waiting in _downloads.Skip(place).Where(each => each.Offer.Holder == download.Offer.Holder))
            waiting.RestartTimeout(now);
        if (!download.TryAdd(part))
            askAgain(End(download));
        else if (download.IsComplete)
            End(download).Complete(download.Reply);
        FillWindow(now);
    }

    public void OnTick(TimeSpan now, TimeSpan roundTripTimeout)
    {
        foreach (var late in _downloads.FindAll(download => download.Call.Deadline <= now))
            End(late).Complete(late.TimedOut);
        var timeout = roundTripTimeout > MinTimeout ? roundTripTimeout : MinTimeout;
        while (_downloads.Find(download => download.IsOverdue(now, timeout)) is { } overdue)
            OnTimeout(overdue, now);
        FillWindow(now);
    }

    private void OnTimeout(Download overdue, TimeSpan now)
    {
        overdue.Timeouts++;
        overdue.WaitsSince = now;
        if (overdue.Timeouts < MaxTimeouts)
        {
            overdue.Asked.ForEach(offset => Fetch(overdue.Offer, offset));
            return;
        }

        foreach (var download in _downloads.FindAll(each => each.Offer.Holder == overdue.Offer.Holder))
            askAgain(End(download));
    }

    private void FillWindow(TimeSpan now)
    {
        var free = Window - _downloads.Sum(download => download.Asked.Count);
        foreach (var download in _downloads)
        {
            for (; free > 0 && download.HasUnasked; free--)
                Fetch(download.Offer, download.AskNext(now));
        }
    }

    private Call End(Download download)
    {
        _downloads.Remove(download);
        Release(download.Offer);
        return download.Call;
    }

    private void Fetch(AnswerOffer offer, int offset) =>
        peers.Replica(offer.Via, group).Tell(new FetchAnswer(group, address, Holder: default, offer.Id, offset), ActorRefs.NoSender);

    private sealed class Download(Call call, AnswerOffer offer, GroupReply reply)
    {
        private byte[]? _bytes;     // null until the first part, so an answer that waits for its turn takes no memory
        private int _nextOffset;

        public Call Call => call;

        public AnswerOffer Offer => offer;

        /// <summary>The offsets of the parts that are on their way.</summary>
        public List<int> Asked { get; } = [];

        public TimeSpan WaitsSince { get; set; }

        public int Timeouts { get; set; }

        public bool HasUnasked => _nextOffset < offer.Length;

        public bool IsComplete => !HasUnasked && Asked.Count == 0;

        public GroupReply Reply => reply with { Payload = _bytes };

        public GroupReply TimedOut => reply with
        {
            Outcome = Outcome.Unavailable,
            Index = 0,
            Error = $"the answer of {offer.Length} bytes did not arrive in time: allow more time, or ask for less",
        };

        public bool IsOverdue(TimeSpan now, TimeSpan timeout) =>
            Asked.Count > 0 && now - WaitsSince >= new Backoff(timeout, TimeSpan.MaxValue).PauseAfter(Timeouts);

        public void RestartTimeout(TimeSpan now)
        {
            WaitsSince = now;
            Timeouts = 0;
        }

        public int AskNext(TimeSpan now)
        {
            if (Asked.Count == 0)
                RestartTimeout(now);
            Asked.Add(_nextOffset);
            _nextOffset += LargeAnswer.PartBytes;
            return Asked[^1];
        }

        public bool TryAdd(AnswerPart part)
        {
            if (part.Bytes.Length != Math.Min(LargeAnswer.PartBytes, offer.Length - part.Offset))
                return false;
            _bytes ??= new byte[offer.Length];
            part.Bytes.CopyTo(_bytes.AsMemory(part.Offset));
            Asked.Remove(part.Offset);
            return true;
        }
    }
}
