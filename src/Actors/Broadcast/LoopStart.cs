namespace Actors.Broadcast;

/// <summary>Where the loops over one stream begin: the first at the call that made the stream, and each later one at its start.</summary>
/// <param name="present">Reads the stream's present place.</param>
internal sealed class LoopStart(Func<long> present)
{
    private readonly long _atCall = present();
    private int _loops;

    public long Take() => Interlocked.Increment(ref _loops) == 1 ? _atCall : present();
}
