using System.Buffers.Text;
using Actors.Timing;
using Microsoft.Win32.SafeHandles;

namespace Actors.Hosting.Platform;

/// <summary>Reads how long the threads of a process wait for a processor. Only Linux tells that.</summary>
/// <remarks>
/// Timers hardly show a busy machine, because the kernel prefers a thread that has slept. But a garbage collection of 25 ms takes half a
/// second there.
/// </remarks>
/// <param name="threads">The folder with a folder for each thread.</param>
internal sealed class ProcessorWaits(string threads)
{
    private const int WaitPerRun = 10;
    private const long WaitPerTurn = 2_000_000;     // ns; to wake a thread on a quiet machine may also take longer than its work
    private const int RememberedSamples = 5;

    private static bool HasStarted;

    private readonly Dictionary<string, (SafeFileHandle File, Times? Before)> _open = [];      // by thread
    private int _longFor;      // samples

    public bool AreLong => _longFor > 0;

    /// <summary>Keeps the system's clock informed about this process from now on.</summary>
    public static void Watch()
    {
        if (!Interlocked.Exchange(ref HasStarted, true) && File.Exists("/proc/self/schedstat"))
            _ = Task.Run(new ProcessorWaits("/proc/self/task").SampleEachSecondAsync);
    }

    public void Sample()
    {
        long ran = 0, waited = 0, turns = 0;
        OpenNewThreads();
        foreach (var (thread, (file, before)) in _open.ToList())
        {
            if (Read(file) is not { } total)
            {
                file.Dispose();
                _open.Remove(thread);
                continue;
            }

            _open[thread] = (file, total);
            var last = before ?? total;
            (ran, waited, turns) = (ran + total.Ran - last.Ran, waited + total.Waited - last.Waited, turns + total.Turns - last.Turns);
        }

        _longFor = waited > WaitPerRun * ran && waited > WaitPerTurn * turns ? RememberedSamples : Math.Max(0, _longFor - 1);
    }

    /// <summary>Null when the thread has ended.</summary>
    private static Times? Read(SafeFileHandle file)
    {
        Span<byte> line = stackalloc byte[64];
        try
        {
            line = line[..RandomAccess.Read(file, line, 0)];
        }
        catch (IOException)
        {
            return null;
        }

        Span<long> numbers = stackalloc long[3];
        foreach (ref var number in numbers)
        {
            if (!Utf8Parser.TryParse(line, out number, out var length))
                return null;
            line = line[length..].TrimStart((byte)' ');
        }

        return new Times(numbers[0], numbers[1], numbers[2]);
    }

    // The files stay open, because opening one costs several times as much as reading it.
    private void OpenNewThreads()
    {
        try
        {
            foreach (var thread in Directory.EnumerateDirectories(threads).Where(thread => !_open.ContainsKey(thread)))
                _open[thread] = (File.OpenHandle(Path.Combine(thread, "schedstat")), null);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // a thread has just ended, so the next sample opens the others
        }
    }

    private async Task SampleEachSecondAsync()
    {
        for (; ; await Task.Delay(TimeSpan.FromSeconds(1)).ConfigureAwait(false))
        {
            Sample();
            SystemClock.Instance.NoteLoad(AreLong);
        }
    }

    private readonly record struct Times(long Ran, long Waited, long Turns);
}
