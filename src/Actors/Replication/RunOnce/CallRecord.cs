using System.Text;
using Actors.Replication.Backlog;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>An item of a <see cref="CallRecord"/>. The numbers are in logs, so they stay.</summary>
internal enum RecordItem : byte
{
    // A change has two blocks.
    Put = 1,
    Add = 2,
    Delete = 3,
    DeleteRange = 4,
    Publish = 5,

    // A result has one block, and ends its call.
    Reply = 16,
    Refusal = 17,
    NotNow = 18,
    AwaitsUpgrade = 19,
    Blamed = 20,
}

/// <summary>What the application's calls did during one entry. The leader's look-ahead writes it, and every replica installs it.</summary>
/// <remarks>Each call has its revision as i64, and a block of items.</remarks>
internal sealed class CallRecord
{
    /// <summary>A batch of steps ends when its record has so many bytes.</summary>
    private const int BatchBytes = 512 << 10;

    private ReadOnlyMemory<byte> _bytes;
    private int _installed;

    /// <summary>Null unless the look-ahead is computing a new entry.</summary>
    public CallRecorder? Recorder { get; private set; }

    public bool IsFull => (Recorder?.Written.Length ?? _installed) >= BatchBytes;

    /// <summary>Ask before each part of a batch. It is true only in the look-ahead, which then cuts the rest off the entry.</summary>
    public bool TryEndBatch(int bytesLeft) => Recorder?.TryEndBatch(bytesLeft) is true;

    /// <summary>The exception that ends a refused call, in the look-ahead and on every replica.</summary>
    public static Exception RefusalOf(RecordItem result, ReadOnlySpan<byte> text, Exception? cause = null)
    {
        var line = Encoding.UTF8.GetString(text);
        return result switch
        {
            RecordItem.Refusal => new CommandRejectedException(line, cause),
            RecordItem.NotNow => new NotNowException(line, cause),
            RecordItem.AwaitsUpgrade => new NotNowException(line, cause) { AwaitsUpgrade = true },
            RecordItem.Blamed => new BlamedException(line),
            _ => new MalformedException($"a record has the unknown item {(byte)result}"),
        };
    }

    public void Begin(ReadOnlyMemory<byte> bytes, CallRecorder? recorder)
    {
        _bytes = bytes;
        _installed = 0;
        Recorder = recorder;
    }

    /// <summary>Makes the changes of the next call. Returns its reply, or throws its refusal.</summary>
    public ReadOnlySpan<byte> Install(ApplyContext context)
    {
        var items = new ByteReader(TakeCall(context.Index));
        while (true)
        {
            var item = (RecordItem)items.Byte();
            var first = items.Block().Span;
            if (item >= RecordItem.Reply)
                return item is RecordItem.Reply ? first : throw RefusalOf(item, first);
            Change(item, first.ToArray(), items.Block().ToArray(), context);
        }
    }

    public static void Change(RecordItem item, byte[] key, byte[] value, ApplyContext context)
    {
        switch (item)
        {
            case RecordItem.Put: context.State.Put(key, value); break;
            case RecordItem.Add: context.State.Add(key, value); break;
            case RecordItem.Delete: context.State.Delete(key); break;
            case RecordItem.DeleteRange: context.State.DeleteRange(key, value); break;
            case RecordItem.Publish: context.Publish(key, value); break;
            default: throw RefusalOf(item, []);
        }
    }

    // A replica that differed before the switch may make other calls than the leader. The running hash reports that, and nothing stops.
    private ReadOnlyMemory<byte> TakeCall(long revision)
    {
        var calls = new ByteReader(_bytes[_installed..]);
        while (calls.Remaining > 0)
        {
            var isWanted = calls.Int64() == revision;
            var items = calls.Block();
            if (!isWanted)
                continue;
            _installed = _bytes.Length - calls.Remaining;
            return items;
        }

        throw new NotNowException("the leader has recorded no result: try again");
    }
}
