using Actors.Membership;

namespace Actors.Broadcast;

/// <summary>The streams of all members: one for each of a member's latest incarnations.</summary>
/// <param name="members">The nodes whose messages are taken. Null for any node.</param>
internal sealed class MessageStreams(IReadOnlyList<NodeId>? members, int window)
{
    /// <summary>How many incarnations of one member have a stream. Messages of earlier ones are refused.</summary>
    public const int LivesKept = 8;

    private readonly SortedDictionary<ParticipantId, MessageStream> _streams = [];

    public IReadOnlyCollection<MessageStream> All => _streams.Values;

    /// <summary>Bytes of the messages held.</summary>
    public long Bytes => _streams.Values.Sum(stream => stream.Bytes);

    public MessageStream? Find(ParticipantId origin) => _streams.GetValueOrDefault(origin);

    /// <summary>The stream of <paramref name="origin"/>. Null when its node is not a member, or when the incarnation is too old.</summary>
    /// <param name="origin">The incarnation that sent the messages.</param>
    /// <param name="dropped">The incarnation whose stream was dropped to make room. Null when there was room.</param>
    public MessageStream? Of(ParticipantId origin, out ParticipantId? dropped)
    {
        dropped = null;
        if (_streams.TryGetValue(origin, out var stream))
            return stream;
        if (members?.Contains(origin.Node) is false)
            return null;
        var lives = _streams.Keys.Where(life => life.Node == origin.Node).ToList();     // in the order of their incarnations
        if (lives.Count >= LivesKept)
        {
            if (origin.Incarnation < lives[0].Incarnation)
                return null;
            dropped = lives[0];
            _streams.Remove(lives[0]);
        }

        _streams.Add(origin, stream = new MessageStream(origin, window));
        return stream;
    }
}
