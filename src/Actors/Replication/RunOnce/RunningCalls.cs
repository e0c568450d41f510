using System.Collections.Concurrent;
using System.IO.Hashing;
using System.IO.MemoryMappedFiles;
using System.Text;
using Actors.Membership;

namespace Actors.Replication;

/// <summary>The hashes of a group, and of one of its commands, messages, timers, events or queries.</summary>
internal readonly record struct CallMark(long Group, long Item)
{
    public static long HashOf(GroupId group) => (long)XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(group.Value));
}

/// <summary>Marks the calls of classes that run once, so that the next process learns what has ended this one. Thread-safe.</summary>
/// <remarks>
/// The marks are in a mapped file. It outlives a stack overflow, and a call costs no system call. A slot has the two hashes and a state.
/// A power failure may lose a mark or keep an old one. Neither does harm, because blame needs the marks of two nodes.
/// </remarks>
internal sealed class RunningCalls : IDisposable
{
    public const string FileName = "calls";

    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(30);

    private const int Slots = 256;
    private const int SlotBytes = 32;
    private const int StateAt = 16;

    private readonly Lazy<MemoryMappedViewAccessor> _file;
    private readonly string?[] _callers = new string?[Slots];       // null for a free slot
    private readonly int[] _ticks = new int[Slots];     // since the call began
    private readonly ConcurrentDictionary<CallMark, int> _fatal = [];       // with their slots
    private readonly HashSet<CallMark> _suspects = [];      // the last process ended in several calls, so these must run alone
    private readonly ReaderWriterLockSlim _isolation = new();

    /// <summary>Reads the marks of the last process. A missing file is created at the first call.</summary>
    public RunningCalls(string path)
    {
        _file = new(() => Map(path));
        if (File.Exists(path))
            Recover();
    }

    private enum SlotState : byte
    {
        Free,
        Running,
        Hung,
        Fatal,

        /// <summary>A frequent query may run at two unrelated deaths. So only a hang counts against it.</summary>
        Querying,
    }

    /// <summary>The calls that have ended a process of this node, until <see cref="Forget"/>.</summary>
    public ICollection<CallMark> Fatal => _fatal.Keys;

    public bool WasFatal(CallMark mark) => _fatal.ContainsKey(mark);

    public void Forget(CallMark mark)
    {
        if (_fatal.TryRemove(mark, out var slot))
            Free(slot);
    }

    /// <summary>Returns the slot for <see cref="Exit"/>. Without a free one, the call runs unmarked.</summary>
    /// <param name="caller">Names the state machine for an operator.</param>
    public int? Enter(CallMark mark, string caller, bool isQuery = false)
    {
        if (_suspects.Contains(mark))
            _isolation.EnterWriteLock();
        else if (_suspects.Count > 0)
            _isolation.EnterReadLock();
        for (var slot = 0; slot < Slots; slot++)
        {
            if (Interlocked.CompareExchange(ref _callers[slot], caller, null) is not null)
                continue;
            Volatile.Write(ref _ticks[slot], 0);
            _file.Value.Write(slot * SlotBytes, ref mark);
            SetState(slot, isQuery ? SlotState.Querying : SlotState.Running);
            return slot;
        }

        return null;
    }

    public void Exit(int? slot)
    {
        if (slot is { } taken)
            Free(taken);
        if (_suspects.Count == 0)
            return;
        if (_isolation.IsWriteLockHeld)
            _isolation.ExitWriteLock();
        else
            _isolation.ExitReadLock();
    }

    /// <summary>Called at each tick of the watchdog. Names a caller that has hung for so many ticks. The process must then end.</summary>
    public string? FindHang(double ticks)
    {
        if (!_file.IsValueCreated)
            return null;
        string? hung = null;
        for (var slot = 0; slot < Slots; slot++)
        {
            var caller = Volatile.Read(ref _callers[slot]);
            var isRunning = caller is not null && StateOf(slot) is SlotState.Running or SlotState.Querying;
            if (!isRunning || Interlocked.Increment(ref _ticks[slot]) <= ticks)
                continue;
            SetState(slot, SlotState.Hung);
            hung ??= caller;
        }

        return hung;
    }

    public void Dispose()
    {
        if (_file.IsValueCreated)
            _file.Value.Dispose();
        _isolation.Dispose();
    }

    private static MemoryMappedViewAccessor Map(string path)
    {
        const int Bytes = Slots * SlotBytes;
        try
        {
            using var stream = new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
            if (stream.Length < Bytes)
                stream.Write(new byte[Bytes]);      // a mapped write into a hole would end the process on a full disk
            using var file = MemoryMappedFile.CreateFromFile(
                stream, null, 0, MemoryMappedFileAccess.ReadWrite, HandleInheritability.None, leaveOpen: true);
            return file.CreateViewAccessor();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The store reports a bad disk. The groups can serve without marks.
            using var memory = MemoryMappedFile.CreateNew(null, Bytes);
            return memory.CreateViewAccessor();
        }
    }

    private void Recover()
    {
        var slots = Enumerable.Range(0, Slots).ToLookup(StateOf);
        var wasAlone = slots[SlotState.Running].Count() == 1 && !slots.Contains(SlotState.Hung) && !slots.Contains(SlotState.Querying);
        var fatal = slots[SlotState.Fatal].Concat(slots[wasAlone ? SlotState.Running : SlotState.Hung]);
        foreach (var slot in fatal)
        {
            SetState(slot, SlotState.Fatal);
            _callers[slot] = "";
            _fatal[MarkOf(slot)] = slot;
        }

        foreach (var slot in wasAlone ? [] : slots[SlotState.Running])
        {
            _suspects.Add(MarkOf(slot));
            Free(slot);
        }

        foreach (var slot in slots[SlotState.Querying])
            Free(slot);
    }

    private void Free(int slot)
    {
        SetState(slot, SlotState.Free);
        Volatile.Write(ref _callers[slot], null);
    }

    private CallMark MarkOf(int slot)
    {
        _file.Value.Read(slot * SlotBytes, out CallMark mark);
        return mark;
    }

    private SlotState StateOf(int slot) => (SlotState)_file.Value.ReadByte((slot * SlotBytes) + StateAt);

    private void SetState(int slot, SlotState state) => _file.Value.Write((slot * SlotBytes) + StateAt, (byte)state);
}
