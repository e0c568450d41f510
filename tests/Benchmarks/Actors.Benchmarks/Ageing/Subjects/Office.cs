using Actors.Typed;

namespace Actors.Benchmarks.Ageing;

internal enum OfficeAction
{
    /// <summary>Returns how many items have arrived.</summary>
    Count,
    Arrive,
    Schedule,
    Send,
    Emit,

    /// <summary>Adds an item, and takes the oldest one from a queue that is too long. Returns the distance between both.</summary>
    Enqueue,
}

/// <param name="Number">A delay in milliseconds, or the length of the queue.</param>
/// <param name="Name">A timer, or the shard key that gets a message.</param>
internal sealed record OfficeCommand(OfficeAction Action, long Number = 0, string Name = "", byte[]? Payload = null);

/// <summary>The state machine of an application, with timers, messages, effects and a dictionary that is a queue.</summary>
internal sealed class Office(string keyspace) : MessagingStateMachine<OfficeCommand, long, byte[]>
{
    protected override bool RunsOnce => true;

    protected override long Apply(OfficeCommand command)
    {
        var arrival = new OfficeCommand(OfficeAction.Arrive, Payload: command.Payload);
        switch (command.Action)
        {
            case OfficeAction.Count:
                return Counter("arrived").Value;
            case OfficeAction.Arrive:
                return Counter("arrived").Add(1);
            case OfficeAction.Enqueue:
                return Enqueue(command);
            case OfficeAction.Schedule:
                Schedule(command.Name, TimeSpan.FromMilliseconds(command.Number), arrival);
                break;
            case OfficeAction.Send:
                Send(keyspace, command.Name, arrival);
                break;
            case OfficeAction.Emit:
                Emit(command.Payload!);
                break;
        }

        return 0;
    }

    private long Enqueue(OfficeCommand command)
    {
        var queue = Dictionary<OrderedKey, long>("queue");
        var newest = Counter("added").Add(1);
        queue[OrderedKey.Of(newest)] = newest;
        var (key, oldest) = queue.First();
        if (queue.Count > command.Number)
            queue.Remove(key);
        return newest - oldest;
    }
}

internal sealed class OfficeEffects : IEffectHandler<byte[], OfficeCommand>
{
    public Task<OfficeCommand?> HandleAsync(Effect<byte[]> effect, CancellationToken cancellation) =>
        Task.FromResult<OfficeCommand?>(new OfficeCommand(OfficeAction.Arrive));
}
