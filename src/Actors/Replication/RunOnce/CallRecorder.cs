using System.Runtime.ExceptionServices;
using System.Text;
using Actors.Replication.Backlog;
using Actors.Timing;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>The context that the application gets in the look-ahead. It writes the <see cref="CallRecord"/> of an entry.</summary>
/// <param name="guard">Null in a simulation, which has no process that a call could end.</param>
internal sealed class CallRecorder(CallGuard? guard, IClock clock) : ApplyContext, IStateSpace
{
    /// <summary>The limit for the changes of one command, message or timer.</summary>
    public const int MaxChangeBytes = 8 << 20;

    private const int MaxRefusalLength = 512;

    private static readonly string TooManyChanges = $"the command changes more than {MaxChangeBytes >> 20} MiB: divide it into several; "
        + "RemoveAt writes all later items again, so use Dictionary<OrderedKey, T> with First() and Remove for a long queue";

    private ByteWriter _writer = new();
    private ApplyContext _outer = null!;
    private long _revision;
    private int _revisionAt;        // the calls of a projection's batch share a revision, and so a limit
    private int _itemsAt;
    private Exception? _abort;
    private TimeSpan? _batchEndsAt;

    /// <summary>The bytes at the end of the entry's batch for which no time was left.</summary>
    public int BytesCut { get; private set; }

    /// <summary>Asked after each call of the entry. A call that gets a refusal must wait. Null while the disks have room.</summary>
    public Func<string?>? WhyNoRoom { get; set; }

    public ReadOnlyMemory<byte> Written => _writer.Memory;

    public override IStateSpace State => this;

    public override long Index => _outer.Index;

    public override DateTimeOffset Timestamp => _outer.Timestamp;

    public int Level => _outer.State.Level;

    public int LibraryLevel => _outer.State.LibraryLevel;

    public CallMonitor? Calls => _outer.State.Calls;

    public ReadOnlySpan<byte> ShardKey => _outer.State.ShardKey;

    public bool IsOfShardKey => _outer.State.IsOfShardKey;

    internal override StoredTrace Trace => _outer.Trace;

    internal override long WallTime => _outer.WallTime;

    internal override long WaitingMessages => _outer.WaitingMessages;

    internal override UInt128 UniqueId => _outer.UniqueId;

    /// <summary>Prepares for the next entry.</summary>
    public void Clear()
    {
        if (_writer.Capacity > GroupSettings.MaxBatchBytes)
            _writer = new ByteWriter();
        _writer.Truncate(0);
        _revisionAt = 0;
        _batchEndsAt = null;
        BytesCut = 0;
        WhyNoRoom = null;
    }

    /// <inheritdoc cref="CallRecord.TryEndBatch"/>
    public bool TryEndBatch(int bytesLeft)
    {
        var now = clock.Elapsed;
        _batchEndsAt ??= now + BatchSizer.TimeBudget;
        if (now < _batchEndsAt)
            return false;
        BytesCut = bytesLeft;
        return true;
    }

    /// <summary>Runs the application. Returns its reply, or throws the refusal that <see cref="CallRecord.Install"/> will throw.</summary>
    public byte[] Run(ApplyContext outer, in ApplicationCall call)
    {
        BeginCall(outer);
        Exception failure;
        try
        {
            var reply = guard is null ? call.Run() : guard.Run(call, ShardKey);
            RequireRoom(reply.Length);
            if (_abort is null && WhyNoRoom?.Invoke() is { } full)
                Abort(new NotNowException(full));
            if (_abort is null)
                return EndCall(RecordItem.Reply, reply);
            failure = _abort;
        }
        catch (Exception e)
        {
            failure = _abort ?? e;
        }

        if (_abort is not null && !Applied.IsDeterministic(_abort))
            ExceptionDispatchInfo.Throw(_abort);
        throw Refuse(failure);
    }

    /// <summary>Makes an exception of the library the result of the call, even if the application catches it.</summary>
    public Exception Abort(Exception exception)
    {
        if (_abort is null || !Applied.IsDeterministic(exception))
            _abort = exception;
        return exception;
    }

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        try
        {
            return _outer.State.Get(key);
        }
        catch (Exception e)
        {
            Abort(e);
            throw;
        }
    }

    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(byte[] from, byte[]? to)
    {
        using var rows = _outer.State.Scan(from, to).GetEnumerator();
        while (MoveNext())
            yield return rows.Current;

        bool MoveNext()
        {
            try
            {
                return rows.MoveNext();
            }
            catch (Exception e)
            {
                Abort(e);
                throw;
            }
        }
    }

    public void Put(byte[] key, byte[] value) => Change(RecordItem.Put, key, value);

    public void Add(byte[] key, byte[] value) => Change(RecordItem.Add, key, value);

    public void Delete(byte[] key) => Change(RecordItem.Delete, key, []);

    public void DeleteRange(byte[] from, byte[] to) => Change(RecordItem.DeleteRange, from, to);

    public override void Publish(byte[] key, byte[] payload) => Change(RecordItem.Publish, key, payload);

    private void BeginCall(ApplyContext outer)
    {
        _outer = outer;
        _abort = null;
        if (_revision != outer.Index)
            _revisionAt = _writer.Length;
        _revision = outer.Index;
        _writer.Int64(_revision);
        _writer.Int32(0);
        _itemsAt = _writer.Length;
    }

    private void Change(RecordItem item, byte[] key, byte[] value)
    {
        RequireRoom((long)key.Length + value.Length);
        try
        {
            CallRecord.Change(item, key, value, _outer);
            _writer.Byte((byte)item);
            _writer.Block(key);
            _writer.Block(value);
        }
        catch (Exception e)
        {
            Abort(e);
            throw;
        }
    }

    private void RequireRoom(long bytes)
    {
        if (_writer.Length - _revisionAt + bytes > MaxChangeBytes)
            throw Abort(new CommandRejectedException(TooManyChanges));
    }

    private Exception Refuse(Exception failure)
    {
        var result = failure switch
        {
            NotNowException { AwaitsUpgrade: true } => RecordItem.AwaitsUpgrade,
            NotNowException => RecordItem.NotNow,
            BlamedException => RecordItem.Blamed,
            _ => RecordItem.Refusal,
        };
        var isBug = result is RecordItem.Refusal && failure is not CommandRejectedException;
        var line = isBug
            ? $"the state machine failed: {failure.GetType().Name}: {failure.Message}".ReplaceLineEndings(" ")
            : failure.Message;
        _writer.Truncate(_itemsAt);
        var text = EndCall(result, Encoding.UTF8.GetBytes(line[..Math.Min(line.Length, MaxRefusalLength)]));
        return CallRecord.RefusalOf(result, text, isBug ? failure : failure.InnerException);
    }

    private byte[] EndCall(RecordItem result, byte[] content)
    {
        _writer.Byte((byte)result);
        _writer.Block(content);
        _writer.SetInt32(_itemsAt - sizeof(int), _writer.Length - _itemsAt);
        return content;
    }
}
