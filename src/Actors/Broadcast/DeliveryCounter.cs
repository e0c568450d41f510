namespace Actors.Broadcast;

/// <summary>How far a node has delivered in one group. Its participant writes it, and any thread may read it.</summary>
/// <remarks>With a log, this is the position. Otherwise it is the sum of the positions of all incarnations in this process.</remarks>
internal sealed class DeliveryCounter
{
    private long _value;
    private long _expired;

    /// <summary>No listener gets the deliveries up to this value any more.</summary>
    public long Expired
    {
        get => Volatile.Read(ref _expired);
        set => Volatile.Write(ref _expired, value);
    }

    public long Value
    {
        get => Volatile.Read(ref _value);
        set => Volatile.Write(ref _value, value);
    }
}
