using Actors.Flow;
using Actors.Hosting.Connections;
using Actors.Persistence;
using Akka.Actor;
using Akka.Event;
using Akka.Remote.Transport;

namespace Actors.Calls;

/// <summary>The way of frames to one other process: a connection while there is one, otherwise a detour by Akka.Remote.</summary>
/// <remarks>No request is sent twice. A new connection takes requests only when the detour is drained.</remarks>
/// <param name="gone">Cancelled when the process is no member any more.</param>
internal sealed class CallRoute(CallNode node, Address address, CancellationToken gone) : IFlowOutput
{
    private const int FailuresBeforeWarning = 30;
    private const int BytesPerBarrier = 1 << 20;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Lock _barrierLock = new();
    private readonly List<CallFrame> _held = [];        // while the detour drains
    private readonly UnsentReplies _replies = new();
    private volatile CallConnection? _connection;
    private volatile FlowControl? _flow;
    private TaskCompletionSource? _barrier;
    private bool _isConnecting;
    private bool _isDraining;
    private bool _isConfirming;
    private long _detourBytes;                          // of the frames that may still wait in Akka.Remote
    private long _lastRequest;
    private long _lastPassed;
    private int _failures;

    public Address Address => address;

    public bool IsDirect => _connection is not null;

    public string WhyFull => field ??= $"the queue to {address} is full: send fewer calls at a time";

    private long WaitingBytes => (_connection?.WaitingBytes ?? 0) + Interlocked.Read(ref _detourBytes);

    private bool IsFull => WaitingBytes > StreamAssociation.MaxWaitingBytes;

    /// <summary>Use it under the lock.</summary>
    private FlowControl Flow => _flow ??= NewFlow();

    private IActorRef Detours => field ??= node.System.Provider.ResolveActorRef(CallNode.DetoursAt(address));

    private IActorRef OwnDetours => field ??= node.System.Provider.ResolveActorRef(CallNode.DetoursAt(node.Self.Address));

    /// <summary>False when the queue is full. A <c>Tell</c> has a bound of its own, because its sender gets no refusal.</summary>
    /// <param name="call">Null for a message that cannot wait for credit.</param>
    public bool TrySendRequest(CallFrame frame, IOpenCall? call)
    {
        var isRefused = frame.Call == 0 ? node.Tells.Drops(WaitingBytes, frame.Region) : IsFull;
        if (isRefused)
            return false;
        lock (_lock)
        {
            if (call is not null)
                return Flow.Send(frame, call, call.IsNested ? Waiting.Never : Waiting.OrIsRefused) is not null;
            Flow.Flush(before: frame);
            SendRequest(frame);
            return true;
        }
    }

    /// <summary>Answers need no order, and take no lock: Akka.Remote may run its reader on a thread that sends a request.</summary>
    public void SendAnswer(CallFrame frame)
    {
        _replies.Bound(frame, node.Payloads, IsFull);
        Write(frame);
        if (_connection is null)
            CountDetour(frame.MaxLength);
    }

    /// <summary>Completes when no request that was sent so far can still reach a region.</summary>
    public Task FlushAsync()
    {
        lock (_lock)
            Flow.FlushAll();
        return ConfirmUpToAsync(Interlocked.Read(ref _lastRequest));
    }

    /// <inheritdoc cref="FlowControl.Grant"/>
    public void Grant(long credit) => _flow?.Grant(credit);

    bool IFlowOutput.Write(CallFrame frame)
    {
        SendRequest(frame);
        return true;
    }

    void IFlowOutput.Refuse(IOpenCall call, CallRefusal refusal) => call.Tell(refusal, ActorRefs.NoSender);

    public void OnBarrierPassed(long sequence)
    {
        lock (_barrierLock)
        {
            _lastPassed = Math.Max(_lastPassed, sequence);
            _barrier?.SetResult();
            _barrier = null;
        }
    }

    private FlowControl NewFlow()
    {
        var flow = new FlowControl(_lock, this, new ReplySizes(node.Payloads.MaxBytes), TimeProvider.System, WhyFull);
        gone.UnsafeRegister(
            _ =>
            {
                lock (_lock)
                    flow.RefuseAll(new CallRefusal($"{address} has left the cluster"));
            },
            state: null);
        return flow;
    }

    private void SendRequest(CallFrame frame)
    {
        SendInOrder(frame);
        _lastRequest = frame.Sequence;
        if (_connection is null)
            CountDetour(frame.MaxLength);
    }

    // Akka.Remote does not tell the length of its queue, so barriers confirm what has left it.
    private void CountDetour(long bytes)
    {
        if (Interlocked.Add(ref _detourBytes, bytes) >= BytesPerBarrier && !Interlocked.Exchange(ref _isConfirming, true))
            ThreadPool.UnsafeQueueUserWorkItem(route => _ = route.ConfirmDetourAsync(), this, preferLocal: false);
    }

    private async Task ConfirmDetourAsync()
    {
        var bytes = Interlocked.Read(ref _detourBytes);
        await ConfirmUpToAsync(node.NextSequence()).ConfigureAwait(false);
        Interlocked.Add(ref _detourBytes, -bytes);
        Volatile.Write(ref _isConfirming, false);
        CountDetour(bytes: 0);
    }

    private async Task ConfirmUpToAsync(long sequence)
    {
        while (Interlocked.Read(ref _lastPassed) < sequence && !gone.IsCancellationRequested)
        {
            lock (_lock)
                SendInOrder(NewBarrier());
            await PassedAsync(sequence).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <exception cref="TimeoutException">The barrier or its answer is lost, or late.</exception>
    private async Task PassedAsync(long sequence)
    {
        while (NextAnswer() is { } answer)
            await answer.WaitAsync(RetryInterval, gone).ConfigureAwait(false);

        Task? NextAnswer()
        {
            lock (_barrierLock)
                return _lastPassed >= sequence ? null : (_barrier ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    // The answer repeats the call, so an answer to an earlier process does not count.
    private CallFrame NewBarrier() => new() { Kind = FrameKind.Barrier, Call = node.Self.Uid };

    private void SendInOrder(CallFrame frame)
    {
        frame.Sequence = node.NextSequence();
        if (_isDraining)
            _held.Add(frame);
        else
            Write(frame);
    }

    private void Write(CallFrame frame)
    {
        if (_connection?.Write(frame) is true)
            return;
        frame.NodeUid = node.Self.Uid;
        Detours.Tell(frame.Encode().ToArray(), OwnDetours);
        if (gone.IsCancellationRequested || Interlocked.Exchange(ref _isConnecting, true))
            return;
        ThreadPool.UnsafeQueueUserWorkItem(route => _ = route.ConnectAsync(), this, preferLocal: false);    // without the caller's context
    }

    private async Task ConnectAsync()
    {
        try
        {
            using var connection = new CallConnection(await node.ConnectAsync(address).ConfigureAwait(false), node);
            if (!await connection.Accepted.WaitAsync(node.SilenceLimit, gone).ConfigureAwait(false))
                throw new InvalidAssociationException("it does not know this member");
            await PassedAsync(BeginDrain()).ConfigureAwait(false);
            Use(connection);
            _failures = 0;
            await connection.WatchAsync(node.SilenceLimit, gone).ConfigureAwait(false);
        }
        catch (Exception e) when (e is InvalidAssociationException or TimeoutException or OperationCanceledException)
        {
            var level = ++_failures == FailuresBeforeWarning ? LogLevel.WarningLevel : LogLevel.DebugLevel;
            node.Log.Log(level, cause: null, $"calls of entities go to {address} by Akka.Remote, which is slower: {e.Message}");
        }
        finally
        {
            Use(connection: null);
            await Task.Delay(RetryInterval, gone).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Volatile.Write(ref _isConnecting, false);
        }
    }

    // Plain messages of Akka.Remote may be under way too, from before this process knew the member.
    private long BeginDrain()
    {
        lock (_lock)
        {
            var barrier = NewBarrier();
            SendInOrder(barrier);
            _isDraining = true;
            return barrier.Sequence;
        }
    }

    private void Use(CallConnection? connection)
    {
        lock (_lock)
        {
            _connection = connection;
            _isDraining = false;
            _held.ForEach(Write);
            _held.Clear();
        }
    }
}
