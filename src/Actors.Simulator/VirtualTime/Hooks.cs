using System.Diagnostics;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Actors.Simulator;

/// <summary>Connects the delegates of the <see cref="RuntimePatch"/> to the machine of the calling thread.</summary>
internal static class Hooks
{
    private const BindingFlags Private = BindingFlags.NonPublic | BindingFlags.Instance;

    private static readonly object Handled = true;
    private static readonly object AnyHandle = new();
    private static readonly ConditionalWeakTable<Thread, StrongBox<bool>> HaveEnded = [];
    private static readonly FieldInfo StartHelper = typeof(Thread).GetField("_startHelper", Private)!;

    /// <summary>The field with the method of a thread that has not started.</summary>
    public static FieldInfo StartBody { get; } = StartHelper.FieldType.GetField("_start", Private)!;

    public static unsafe void Install()
    {
        _ = Thread.GetCurrentProcessorId();     // its first call measures itself against the clock
        RuntimeHelpers.RunClassConstructor(typeof(Hooks).TypeHandle);
        RuntimeHelpers.RunClassConstructor(typeof(Fibers).TypeHandle);
        RuntimeHelpers.RunClassConstructor(typeof(Machine).TypeHandle);
        Set(Hook.Enqueue, (item, _, _) => Machine.Current is { } machine ? machine.Post(machine.Owner, item) : Guards.OnForeignWork());
        Set(Hook.SetTimer, SetTimer);
        Replace(Hook.DeleteTimer, (machine, timer, _, _) => machine.DeleteTimer(timer));

        Answer(Hook.UtcNow, (machine, _, _) => machine.ReadWallClock());
        Answer(Hook.Timestamp, (machine, _, _) => machine.ReadClock().Ticks * (Stopwatch.Frequency / TimeSpan.TicksPerSecond));
        Answer(Hook.TickCount64, (machine, _, _) => (long)machine.ReadClock().TotalMilliseconds);
        Answer(Hook.TickCount, (machine, _, _) => (int)machine.ReadClock().TotalMilliseconds);
        Answer(Hook.ProcessId, (machine, _, _) => (int)(machine.Owner.Id % 30_000) + 2);
        Answer(Hook.NewGuid, (machine, _, _) => machine.Entropy.NewGuid());
        Answer(Hook.Identity, (machine, item, _) => item is null ? null : machine.Entropy.Stamp(item));
        Replace(Hook.RandomBytes, (machine, bytes, count, _) => machine.Entropy.Fill(new Span<byte>((void*)(nint)bytes, (int)count)));

        Precede(Hook.StartThread, (machine, thread, _) => Adopt(machine, (Thread)thread));
        Answer(Hook.Sleep, (machine, time, _) => time is 0 || machine.Fibers.Block(WaitTime(time)));
        Answer(Hook.Join, (machine, thread, time) => Join(machine, (Thread)thread, WaitTime(time)));
        Answer(Hook.Wait, (machine, gate, time) => Wait(machine, gate, WaitTime(time)));
        Answer(Hook.WaitOne, (machine, handle, time) => Take(machine, handle, time, () => ((WaitHandle)handle).WaitOne(0)));
        Answer(Hook.WaitAll, (machine, all, time) => Take(machine, AnyHandle, time, () => WaitHandle.WaitAll((WaitHandle[])all, 0)));
        Answer(Hook.WaitAny, (machine, all, time) =>
        {
            var index = 0;
            Take(machine, AnyHandle, time, () => (index = WaitHandle.WaitAny((WaitHandle[])all, 0)) != WaitHandle.WaitTimeout);
            return index;
        });
        Replace(Hook.Enter, (machine, gate, _, _) => Enter(machine, gate));
        Replace(Hook.Pulse, (machine, gate, _, _) => machine.Fibers.Signal(gate, wakesAll: false));
        Replace(Hook.PulseAll, (machine, gate, _, _) => machine.Fibers.Signal(gate, wakesAll: true));
        Precede(Hook.Signal, (machine, handle, _) =>
        {
            machine.Fibers.Signal(handle, wakesAll: true);
            machine.Fibers.Signal(AnyHandle, wakesAll: true);
        });
        Answer(Hook.WaitForFinalizers, (_, _, _) => Handled);
        Replace(Hook.Exit, (machine, why, _, _) =>
        {
            machine.Owner.Exit($"{why}");
            machine.Fibers.Block(Timeout.InfiniteTimeSpan);
        });

        Precede(Hook.OpenFile, (machine, path, access) => Guards.OnOpenFile(machine, (string)path, (FileAccess)access));
        Precede(Hook.CreateFolder, (machine, path, _) => Guards.OnCreateFolder(machine, (string)path));
        Precede(Hook.Socket, (machine, _, _) => Guards.Refuse(machine, "opens a socket"));
        Precede(Hook.Dns, (machine, host, _) => Guards.Refuse(machine, $"looks up {host}"));
        Precede(Hook.Http, (machine, request, _) => Guards.Refuse(machine, $"calls {((HttpRequestMessage)request).RequestUri?.Host}"));
    }

    private static void Set(Hook hook, Func<object, object, object, object?> call) =>
        Type.GetType($"System.{RuntimePatch.HooksClass}", throwOnError: true)!.GetField($"{hook}")!.SetValue(null, call);

    private static void Answer(Hook hook, Func<Machine, object, object, object?> call) =>
        Set(hook, (first, second, _) => Machine.Current is { } machine ? call(machine, first, second) : null);

    private static void Replace(Hook hook, Action<Machine, object, object, object> call) => Set(hook, (first, second, third) =>
    {
        if (Machine.Current is not { } machine)
            return null;
        call(machine, first, second, third);
        return Handled;
    });

    private static void Precede(Hook hook, Action<Machine, object, object> call) => Set(hook, (first, _, third) =>
    {
        if (Machine.Current is { } machine)
            call(machine, first, third);
        return null;
    });

    // A real timer would fire into a later run.
    private static object SetTimer(object timer, object due, object period)
    {
        if (Machine.Current is not { } machine)
            return Guards.OnForeignWork();
        machine.SetTimer(timer, TimerTime(due), TimerTime(period));
        return Handled;
    }

    private static TimeSpan TimerTime(object time) => TimeSpan.FromMilliseconds(time is uint.MaxValue ? 0 : (uint)time);

    private static TimeSpan WaitTime(object? time) => time as TimeSpan? ?? TimeSpan.FromMilliseconds(time as int? ?? Timeout.Infinite);

    private static void Adopt(Machine machine, Thread thread)
    {
        var helper = StartHelper.GetValue(thread);
        var body = StartBody.GetValue(helper);
        var run = machine.Fibers.Adopt();
        var hasEnded = HaveEnded.GetOrCreateValue(thread);
        thread.IsBackground = true;
        StartBody.SetValue(helper, new ParameterizedThreadStart(state => run(() =>
        {
            (body as ThreadStart)?.Invoke();
            (body as ParameterizedThreadStart)?.Invoke(state);
            hasEnded.Value = true;
            machine.Fibers.Signal(hasEnded, wakesAll: true);
        })));
    }

    private static bool Join(Machine machine, Thread thread, TimeSpan timeout) =>
        !HaveEnded.TryGetValue(thread, out var hasEnded) || hasEnded.Value || machine.Fibers.Block(timeout, hasEnded);

    private static bool Wait(Machine machine, object gate, TimeSpan timeout)
    {
        var depth = 0;
        for (; Monitor.IsEntered(gate); depth++)
            Monitor.Exit(gate);
        try
        {
            return machine.Fibers.Block(timeout, gate);
        }
        finally
        {
            for (; depth > 0; depth--)
                Monitor.Enter(gate);
        }
    }

    private static void Enter(Machine machine, object gate)
    {
        while (!Monitor.TryEnter(gate))
            machine.Fibers.Block(Timeout.InfiniteTimeSpan, isFree: IsFree);

        bool IsFree()
        {
            if (!Monitor.TryEnter(gate))
                return false;
            Monitor.Exit(gate);
            return true;
        }
    }

    private static bool Take(Machine machine, object handle, object? time, Func<bool> takeAtOnce)
    {
        var timeout = WaitTime(time);
        var isEndless = timeout < TimeSpan.Zero;
        for (var end = machine.Now + timeout; !TryTake(); machine.Fibers.Block(isEndless ? timeout : end - machine.Now, handle))
        {
            if (!isEndless && machine.Now >= end)
                return false;
        }

        return true;

        bool TryTake()
        {
            Machine.Current = null;
            try
            {
                return takeAtOnce();
            }
            finally
            {
                Machine.Current = machine;
            }
        }
    }
}
