using System.IO.Hashing;
using Actors.Replication.Backlog;

namespace Actors.Replication;

/// <summary>Keeps the look-ahead of one group from running an item that kills or hangs its nodes.</summary>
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
        if (applier.Strikes.VictimsOf(mark.Item, _timestamp) is { } nodes)
            throw new BlamedException($"it has killed or hung {nodes} in the state machine {machine.Name}: deploy corrected code");
        if (calls.WasFatal(mark))
            throw new NotNowException("it was running when the leader's last process ended, and may have caused that");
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
}
