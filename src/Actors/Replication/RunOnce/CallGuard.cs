using System.IO.Hashing;
using Actors.Replication.Backlog;

namespace Actors.Replication;

/// <summary>Keeps one group from running an item or a query that kills or hangs its nodes.</summary>
internal sealed class CallGuard(RunningCalls calls, Applier applier, Type machine)
{
    private readonly long _group = CallMark.HashOf(applier.Group);
    private readonly string _caller = $"the state machine {machine.Name} of group '{applier.Group.Name}'";

    // Corrected code sees other items, so it gets a new try.
    private readonly long _build = Hash(machine.Module.ModuleVersionId.ToByteArray(), 0);
    private long _request;
    private long _timestamp;

    public static long Hash(ReadOnlySpan<byte> bytes, long seed) => (long)XxHash3.HashToUInt64(bytes, seed);

    public void BeginEntry(in LogEntry entry)
    {
        _request = entry.Token.IsEmpty ? (entry.Session.Index << 32) ^ entry.Sequence : Hash(entry.Token.Span, 0);
        _timestamp = entry.Timestamp;
    }

    public byte[] Run(in ApplicationCall call, ReadOnlySpan<byte> shardKey)
    {
        var mark = new CallMark(_group, Hash(shardKey, _build ^ (call.Origin ?? _request)));
        if (RefusalOf(mark, _timestamp) is { } refusal)
            throw refusal;
        var slot = calls.Enter(mark, _caller);
        try
        {
            return call.Run();
        }
        finally
        {
            calls.Exit(slot);
        }
    }

    /// <summary>A query has no token, so all queries with the same bytes are one item.</summary>
    public Applied Query(ReadOnlyMemory<byte> query, IStateReader? through)
    {
        var mark = new CallMark(_group, Hash(query.Span, _build));
        if (RefusalOf(mark, applier.Timestamp) is { } refusal)
            return Applied.Failure(refusal, applier.Revision);
        var slot = calls.Enter(mark, _caller, isQuery: true);
        try
        {
            return applier.Query(query, through);
        }
        finally
        {
            calls.Exit(slot);
        }
    }

    private Exception? RefusalOf(CallMark mark, long timestamp)
    {
        if (applier.Strikes.VictimsOf(mark.Item, timestamp) is { } nodes)
            return new BlamedException($"it has killed or hung {nodes} in the state machine {machine.Name}: deploy corrected code");
        if (calls.WasFatal(mark))
            return new NotNowException("this call was running when the leader's last process ended, and may have caused that");
        return null;
    }
}
