using Actors.Typed;

namespace Actors.Persistence.Projections;

/// <summary>Holds the offsets and fences of a projection, and makes its changes.</summary>
internal interface IProjectionTarget
{
    /// <summary>Ends all earlier fences of the slice, and returns its offset. That is empty at first.</summary>
    Task<string> OpenAsync(SliceFence fence, CancellationToken stop);

    /// <summary>The committed offset of a slice. It changes nothing, so every node may ask.</summary>
    Task<string> ReadOffsetAsync(string projection, int slice, CancellationToken stop);

    /// <summary>Commits some of the first events, with their offset and the next fence. Returns their number.</summary>
    /// <exception cref="EventFailedException">One of the events is to blame. After any other exception, the target is.</exception>
    Task<int> CommitAsync(SliceFence fence, IReadOnlyList<PendingEvent> events, CancellationToken stop);

    /// <summary>Commits an offset and the next fence, without any event.</summary>
    Task CommitOffsetAsync(SliceFence fence, string offset, CancellationToken stop);

    /// <summary>Ends the fences of all other slices, forgets all offsets, and empties the read model.</summary>
    Task ClearAsync(SliceFence fence, CancellationToken stop);
}

/// <summary>The application's code has failed for an event of a batch.</summary>
internal sealed class EventFailedException(Exception cause) : Exception(cause.Message, cause)
{
    /// <summary>True when that is known to be the first event.</summary>
    public bool IsOfFirst { get; init; }
}
