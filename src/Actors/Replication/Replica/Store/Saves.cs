using Actors.Membership;

namespace Actors.Replication;

/// <summary>The saves that are on their way to the disk, and the messages that may leave only when these saves are durable.</summary>
internal sealed class Saves
{
    private readonly Queue<(long Number, TimeSpan At, TimeSpan Grace)> _owed = new();
    private readonly Queue<(long Number, Epoch Epoch, NodeId To, ReplicationMessage Message)> _messages = new();

    /// <summary>The number of the last save that was handed to the writer.</summary>
    public long Last { get; private set; }

    /// <summary>The number of the last save that is durable.</summary>
    public long Durable { get; private set; }

    /// <summary>The time that all durable saves have taken.</summary>
    public TimeSpan Took { get; private set; }

    /// <summary>True when all saves are durable.</summary>
    public bool AreDurable => Durable >= Last;

    /// <summary>Registers a save that is about to be handed to the writer, and returns its number.</summary>
    /// <param name="grace">The time that does not count for <see cref="OwedFor"/>.</param>
    public long Begin(TimeSpan now, TimeSpan grace = default)
    {
        _owed.Enqueue((++Last, now, grace));
        return Last;
    }

    /// <summary>Notes that all saves up to <paramref name="number"/> are durable.</summary>
    public void End(long number, TimeSpan now)
    {
        Durable = number;
        while (_owed.TryPeek(out var oldest) && oldest.Number <= number)
            Took += now - _owed.Dequeue().At;
    }

    /// <summary>How long the oldest save has been on its way to the disk; zero when there is none.</summary>
    public TimeSpan OwedFor(TimeSpan now) => _owed.TryPeek(out var oldest) ? now - oldest.At - oldest.Grace : TimeSpan.Zero;

    /// <summary>Holds <paramref name="message"/> back until all saves so far are durable.</summary>
    public void Hold(Epoch epoch, NodeId to, ReplicationMessage message) => _messages.Enqueue((Last, epoch, to, message));

    /// <summary>Takes the next message that may leave. Messages of an epoch other than <paramref name="present"/> are dropped.</summary>
    public bool TryTakeMessage(Epoch present, out NodeId to, out ReplicationMessage message)
    {
        while (_messages.TryPeek(out var first) && first.Number <= Durable)
        {
            (_, var epoch, to, message) = _messages.Dequeue();
            if (epoch == present)
                return true;
        }

        (to, message) = (default, null!);
        return false;
    }
}
