using System.Buffers;
using Actors.Replication.Backlog;

namespace Actors.Replication;

/// <summary>A state machine of the library. It starts no tasks, and guards the state itself if it calls an application.</summary>
internal interface INeedsNoGuard;

/// <summary>The context and state that an application gets. Each access goes to the <see cref="CallScope"/> that caused it.</summary>
/// <remarks>So a task that outlives its call cannot reach the next call, which may be that of another shard key.</remarks>
internal sealed class StateGuard : ApplyContext, IStateSpace
{
    private readonly AsyncLocal<CallScope?> _origin = new();
    private volatile CallScope? _last;

    /// <inheritdoc cref="StateAccess.IsLate"/>
    public bool IsLate => Scope.HasEnded;

    /// <summary>False in a query that still runs.</summary>
    public bool HasContext => Scope is { IsQuery: false } or { HasEnded: true };

    public override IStateSpace State => this;

    public override long Index => Scope.Context.Index;

    public override DateTimeOffset Timestamp => Scope.Context.Timestamp;

    public int Level => Scope.Level;

    public int LibraryLevel => Scope.LibraryLevel;

    public CallMonitor? Calls => Scope.Calls;

    public bool IsOfShardKey => Scope.State.IsOfShardKey;

    public byte[]? Annex => Scope.State.Annex;

    public ReadOnlySpan<byte> ShardKey
    {
        get
        {
            var scope = Scope;
            var key = scope.State.ShardKey;
            return scope.HasEnded ? default : key;      // it takes no turn, so the next call may have begun meanwhile
        }
    }

    internal override long WallTime => Scope.Context.WallTime;

    internal override CallRecord? Record => Scope.Context.Record;

    internal override bool RunsEverywhere => Scope.Context.RunsEverywhere;

    internal override long WaitingMessages => Scope.Context.WaitingMessages;

    internal override StoredTrace Trace { get => Scope.Context.Trace; set => Scope.Context.Trace = value; }

    internal override BacklogIndex? Backlog => Scope.Context.Backlog;

    internal override UInt128 UniqueId => Scope.Context.UniqueId;

    private CallScope Scope
    {
        get
        {
            // A thread that no call has started works for the call that runs now.
            var last = _last ?? throw NoCall();
            var own = _origin.Value ?? last;
            var isEarlierWorker = own != last && !Thread.CurrentThread.IsThreadPoolThread;
            return isEarlierWorker && last.TakesEarlierWorkers ? last : own;
        }
    }

    /// <summary>False for a state machine of the library, whose calls are all short.</summary>
    public static bool HasApplicationCode(IStateMachine machine) =>
        (machine is IShardMachine shard ? shard.Inner : machine) is IMayRunOnce or not INeedsNoGuard;

    public static InvalidOperationException NoCall() => new("the state can be used only in Apply");

    /// <param name="context">Null for a query.</param>
    public CallScope Open(IStateReader state, ApplyContext? context)
    {
        var scope = new CallScope(state, context, _origin);
        _last = scope;
        return scope;
    }

    /// <inheritdoc cref="CallScope.Enter"/>
    public StateAccess Enter() => Scope.Enter();

    public void Apply(IStateMachine machine, ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply)
    {
        if (machine is INeedsNoGuard)
        {
            machine.Apply(command, context, reply);
            return;
        }

        var own = new ArrayBufferWriter<byte>();        // the next call writes its reply into the replica's buffer too
        using var scope = Open(context.State, context);
        machine.Apply(command, this, own);
        scope.Complete();
        reply.Write(own.WrittenSpan);
    }

    public void Query(IStateMachine machine, ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply)
    {
        if (machine is INeedsNoGuard)
        {
            machine.Query(query, state, reply);
            return;
        }

        var own = new ArrayBufferWriter<byte>();
        using var scope = Open(state, null);
        machine.Query(query, this, own);
        scope.Complete();
        reply.Write(own.WrittenSpan);
    }

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        using var access = Enter();
        return access.State.Get(key);
    }

    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(byte[] from, byte[]? to)
    {
        // A field may keep the sequence, so the scope is that of the enumeration.
        foreach (var row in Scope.Scan(from, to))
            yield return row;
    }

    public void Put(byte[] key, byte[] value) => Change(RecordItem.Put, key, value);

    public void Add(byte[] key, byte[] value) => Change(RecordItem.Add, key, value);

    public void Delete(byte[] key) => Change(RecordItem.Delete, key, []);

    public void DeleteRange(byte[] from, byte[] to) => Change(RecordItem.DeleteRange, from, to);

    public override void Publish(byte[] key, byte[] payload) => Change(RecordItem.Publish, key, payload);

    // The remaining members serve a state machine of the library inside one of the application.
    public void SetAnnex(byte[] value) => Scope.Context.State.SetAnnex(value);

    internal override void ContinueFrom(long revision) => Scope.Context.ContinueFrom(revision);

    internal override void KeepToken(KeptToken token) => Scope.Context.KeepToken(token);

    internal override byte[]? ForgetTokens(byte[] from, byte[]? to, int limit) => Scope.Context.ForgetTokens(from, to, limit);

    private void Change(RecordItem item, byte[] key, byte[] value)
    {
        using var access = Enter();
        CallRecord.Change(item, key, value, access.Context);
    }
}
