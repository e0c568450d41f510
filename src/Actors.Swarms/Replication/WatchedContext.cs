using Actors.Replication;

namespace Actors.Swarms;

/// <summary>The context of a command, with a list of the changes of keys that the command has published.</summary>
internal sealed class WatchedContext(ApplyContext inner) : ApplyContext
{
    public List<GroupEvent> Published { get; } = [];

    public override IStateSpace State => inner.State;

    internal override long WallTime => inner.WallTime;

    internal override long WaitingMessages => inner.WaitingMessages;

    internal override UInt128 UniqueId => inner.UniqueId;

    public override long Index => inner.Index;

    public override DateTimeOffset Timestamp => inner.Timestamp;

    public override void Publish(byte[] key, byte[] payload)
    {
        if (key.Length > 0)     // the seal of a range has no key
            Published.Add(new GroupEvent(Index, key, payload));
        inner.Publish(key, payload);
    }

    internal override void ContinueFrom(long revision) => inner.ContinueFrom(revision);

    internal override void KeepToken(KeptToken token) => inner.KeepToken(token);
}
