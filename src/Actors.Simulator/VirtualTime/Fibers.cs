using System.Reflection;

namespace Actors.Simulator;

/// <summary>A real thread that runs only while it has the turn.</summary>
internal sealed class Fiber
{
    public SemaphoreSlim Turn { get; } = new(0);

    public WorkOwner Owner { get; set; } = null!;

    /// <summary>The step that ends its present wait.</summary>
    public Work? Wake { get; set; }

    public bool WasSignalled { get; set; }

    public int Unwinds { get; set; }
}

/// <summary>Thrown into each waiting thread at the end of a run.</summary>
internal sealed class RunEndedException : Exception;

/// <summary>Passes the turn among the threads of a run. A wait hands it over, so <c>.Result</c>, locks and own threads work.</summary>
internal sealed class Fibers(Machine machine)
{
    private const int MostUnwinds = 20;

    private static readonly Action<object, Thread> Dispatch = MethodOf<Action<object, Thread>>("ThreadPoolWorkQueue", "DispatchWorkItem");
    private static readonly Action<Thread> ResetThread = MethodOf<Action<Thread>>("ExecutionContext", "ResetThreadPoolThread");

    private readonly List<Fiber> _all = [];
    private readonly Stack<Fiber> _idle = [];
    private readonly List<(Fiber Fiber, object Key)> _waiting = [];
    private readonly List<(Fiber Fiber, Func<bool> IsFree)> _polled = [];
    private readonly Fiber _outside = new();
    private bool _isUnwinding;

    [field: ThreadStatic]
    private static Fiber? Own { get; set; }

    /// <summary>Gives the turn to a thread that runs the next steps.</summary>
    public void HandOver()
    {
        if (!_idle.TryPop(out var worker))
        {
            _all.Add(worker = new Fiber());
            new Thread(() => Run(worker, RunSteps)) { IsBackground = true }.UnsafeStart();
        }

        worker.Turn.Release();
    }

    /// <summary>For the thread that has begun the run, and takes no part in it.</summary>
    public bool WaitForEnd(TimeSpan timeout) => _outside.Turn.Wait(timeout);

    /// <summary>Ends all threads, one after the other. False when one of them hangs.</summary>
    public bool Unwind(TimeSpan timeout)
    {
        _isUnwinding = true;
        for (var i = 0; i < _all.Count; i++)
        {
            _all[i].Turn.Release();
            if (!WaitForEnd(timeout))
                return false;
        }

        return true;
    }

    /// <summary>Returns what a new thread of the running process must call with its body.</summary>
    public Action<Action> Adopt()
    {
        var fiber = new Fiber();
        _all.Add(fiber);
        machine.Post(machine.Owner, fiber);
        return body => Run(fiber, body);
    }

    /// <summary>Lets others run until a signal for <paramref name="key"/>, or <paramref name="isFree"/>. False at the timeout.</summary>
    public bool Block(TimeSpan timeout, object? key = null, Func<bool>? isFree = null)
    {
        var me = Own!;
        ThrowIfUnwinding(me);
        me.Owner = machine.Owner;
        me.WasSignalled = false;
        me.Wake = timeout < TimeSpan.Zero ? null : machine.Post(me.Owner, me, timeout);
        if (key is not null)
            _waiting.Add((me, key));
        if (isFree is not null)
            _polled.Add((me, isFree));
        Machine.Current = null;
        HandOver();
        AwaitTurn(me);
        ThrowIfUnwinding(me);
        _waiting.RemoveAll(each => each.Fiber == me);
        _polled.RemoveAll(each => each.Fiber == me);
        return me.WasSignalled;
    }

    public void Signal(object key, bool wakesAll)
    {
        foreach (var (fiber, awaited) in _waiting)
        {
            if (awaited != key || fiber.WasSignalled || fiber.Owner.IsDead)
                continue;
            Wake(fiber);
            if (!wakesAll)
                return;
        }
    }

    private static T MethodOf<T>(string type, string name) where T : Delegate =>
        Type.GetType($"System.Threading.{type}")?.GetMethod(name, BindingFlags.Static | BindingFlags.NonPublic)?.CreateDelegate<T>()
        ?? throw new NotSupportedException($".NET {Environment.Version} has no {type}.{name}");

    private void AwaitTurn(Fiber me)
    {
        me.Turn.Wait();
        Machine.Current = machine;
    }

    private void Wake(Fiber fiber)
    {
        fiber.Wake?.IsCancelled = true;
        fiber.WasSignalled = true;
        fiber.Wake = machine.Post(fiber.Owner, fiber);
    }

    private void ThrowIfUnwinding(Fiber me)
    {
        if (!_isUnwinding)
            return;
        if (++me.Unwinds < MostUnwinds)
            throw new RunEndedException();
        Machine.Current = null;     // it catches everything, so it stays
        _outside.Turn.Release();
        Thread.Sleep(Timeout.Infinite);
    }

    private void Run(Fiber fiber, Action body)
    {
        AwaitTurn(Own = fiber);
        try
        {
            if (!_isUnwinding)
                body();
        }
        catch (Exception e)
        {
            if (!_isUnwinding)
                machine.End($"{machine.Owner.Name} has an unhandled exception: {e}");
        }

        Machine.Current = null;
        if (_isUnwinding)
        {
            _outside.Turn.Release();
            return;
        }

        _all.Remove(fiber);
        HandOver();
    }

    private void RunSteps()
    {
        var me = Own!;
        var thread = Thread.CurrentThread;
        while (!_isUnwinding)
        {
            foreach (var (fiber, isFree) in _polled)
            {
                if (!fiber.WasSignalled && isFree())
                    Wake(fiber);
            }

            switch (machine.BeginStep()?.Item ?? _outside)
            {
                case Fiber next:
                    Machine.Current = null;
                    _idle.Push(me);
                    next.Turn.Release();
                    AwaitTurn(me);
                    break;
                case Action action: action(); break;
                case var item: Dispatch(item, thread); break;
            }

            ResetThread(thread);
        }
    }
}
