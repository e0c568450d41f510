using Actors.Membership;
using Actors.Replication;

namespace Actors.TestKit;

/// <summary>Shows a large entry to the invariants as the protocols see it: as heartbeats, and then whole.</summary>
internal sealed class SentParts
{
    private readonly Dictionary<(MemberId To, Epoch Epoch, long After), IncomingEntry> _entries = [];

    public ReplicationMessage Reassemble(ReplicationMessage message)
    {
        if (message is not Append { Part: { } part } append)
            return message;
        var key = (append.To, append.Epoch, append.Previous.Index);
        _entries.TryAdd(key, new IncomingEntry());
        return _entries[key].Add(part) is { } entry ? append with { Entries = [entry] } : append;
    }
}
