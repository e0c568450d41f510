using System.Numerics;

namespace Actors.Broadcast;

/// <summary>All that a member stores about the messages of one sender. Each sender has its own limits, so a liar can use up only its own room.</summary>
/// <remarks>
/// A stream is never dropped after this member has voted in it, because another member may still need that vote. So the number of runs is limited instead.
/// </remarks>
/// <param name="share">The limit in bytes for the undelivered bodies, and again for the kept messages.</param>
internal sealed class SenderAccount(ByzantineQuorums quorums, int ownRank, long share)
{
    /// <summary>How many runs get a stream on the sender's word alone.</summary>
    public const int MaxRuns = 64;

    private readonly SortedList<long, BrachaStream> _streams = [];
    private readonly Dictionary<long, ulong> _witnesses = [];       // of each run without a stream: the members that have named it
    private readonly int[] _named = new int[quorums.Members];       // how many of those runs each member has named
    private BrachaStream? _latest;
    private int _runs;

    /// <summary>The streams, the oldest run first.</summary>
    public IList<BrachaStream> Streams => _streams.Values;

    /// <summary>How many runs wait for more witnesses.</summary>
    public int Unproven => _witnesses.Count;

    public BrachaStream? Find(ParticipantId run) => _streams.GetValueOrDefault(run.Incarnation);

    /// <summary>The sender has announced a new run. False when the sender has had too many. A run that has sent nothing does not count.</summary>
    public bool Begin(ParticipantId run)
    {
        if (_latest is { Extent.Top: 0 } && _streams.Remove(_latest.Origin.Incarnation))
            _runs--;
        _latest = null;
        if (Find(run) is not null)
            return true;
        if (_runs == MaxRuns)
            return false;
        _runs++;
        _latest = Open(run);
        return true;
    }

    /// <summary>The stream of a run that another member has named. An unknown run gets a stream when f + 1 members have named it.</summary>
    public BrachaStream? Witness(ParticipantId run, int rank)
    {
        if (Find(run) is { } stream)
            return stream;
        var witnesses = _witnesses.GetValueOrDefault(run.Incarnation);
        // A correct member names only runs that some correct member has taken on the sender's word.
        if ((witnesses & (1UL << rank)) != 0 || _named[rank] == MaxRuns * quorums.Members)
            return null;
        _named[rank]++;
        _witnesses[run.Incarnation] = witnesses |= 1UL << rank;
        return BitOperations.PopCount(witnesses) >= quorums.OneCorrect ? Open(run) : null;
    }

    /// <summary>True when there is room for an undelivered body. The next message of a stream always has room, so that later ones cannot block it.</summary>
    public bool MayHold(BrachaStream stream, Item item) =>
        item.Id.Sequence == stream.Delivered + 1 || Streams.Sum(each => each.OpenBytes) + Frames.SizeOf(item.Payload) <= share;

    /// <summary>Makes room to keep another delivered message. False when the delivery must wait for other members.</summary>
    /// <remarks>Only messages that 2f + 1 members have delivered are forgotten. Then f + 1 correct members can tell a slow member what it has missed.</remarks>
    public bool MakeRoom(BrachaStream stream)
    {
        var excess = Streams.Sum(each => each.KeptBytes) - share;
        for (var i = 0; excess > 0 && i < Streams.Count; i++)
            excess -= Streams[i].Forget(quorums.MostlyCorrect, excess);
        return excess <= 0 || stream.KeptBytes == 0;
    }

    private BrachaStream Open(ParticipantId run)
    {
        _witnesses.Remove(run.Incarnation, out var witnesses);
        for (; witnesses != 0; witnesses &= witnesses - 1)
            _named[BitOperations.TrailingZeroCount(witnesses)]--;
        return _streams[run.Incarnation] = new BrachaStream(run, quorums, ownRank);
    }
}
