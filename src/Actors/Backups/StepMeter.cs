namespace Actors.Backups;

/// <summary>Counts the bytes of a step, and reports its progress.</summary>
internal sealed class StepMeter(string step, long total, IProgress<BackupProgress>? progress, TimeProvider time)
{
    private readonly long _start = time.GetTimestamp();
    private readonly Lock _lock = new();
    private long _bytes;

    /// <summary>Reports nothing.</summary>
    public static StepMeter Silent => new("", 0, null, TimeProvider.System);

    public void Add(long bytes)
    {
        using var inOrder = _lock.EnterScope();
        _bytes += bytes;
        var all = Math.Max(total, _bytes);
        var seconds = time.GetElapsedTime(_start).TotalSeconds * (all - _bytes) / Math.Max(_bytes, 1);
        progress?.Report(new BackupProgress(step, _bytes, all, TimeSpan.FromSeconds(Math.Min(seconds, int.MaxValue))));
    }
}
