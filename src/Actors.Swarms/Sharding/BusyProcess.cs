using Actors.Replication;
using Actors.Replication.Client;
using Actors.Sharding;

namespace Actors.Swarms;

/// <summary>A process that is busy now and then. A request to a shard then leaves late, or its answer is handled late.</summary>
/// <param name="context">The node.</param>
/// <param name="userDelayMs">Draws the next delay for a user's request.</param>
/// <param name="stepDelayMs">Draws the next delay for a step of a hand-over.</param>
internal sealed class BusyProcess(SimNodeContext context, Func<int> userDelayMs, Func<int> stepDelayMs)
{
    /// <summary>If set, the node hears of no change of the map. It reads the map again after this time.</summary>
    public TimeSpan? MapPause { get; init; }

    /// <summary>Stands between the node's tasks and its actors.</summary>
    public Action<object> Before(Action<object> send) => message =>
    {
        switch (message)
        {
            case ForClient { Message: Submit call } m when m.Group != ShardMaps.Group:
                Later(call.Command, () => send(m with { Message = call with { Complete = Late(call.Command, call.Complete) } }));
                break;
            case ForClient { Message: Query call } m when m.Group != ShardMaps.Group:
                Later(call.Content, () => send(m with { Message = call with { Complete = Late(call.Content, call.Complete) } }));
                break;
            case ForReplica { Message: Subscribe watch } m when m.Group == ShardMaps.Group && MapPause is { } pause:
                context.After(pause, () => watch.Writer.TryComplete());
                break;
            default:
                send(message);
                break;
        }
    };

    private Action<GroupReply> Late(ReadOnlyMemory<byte> request, Action<GroupReply> complete) =>
        reply => Later(request, () => complete(reply));

    private void Later(ReadOnlyMemory<byte> request, Action action)
    {
        var delay = request.Span[0] == ShardRequest.InSpace ? userDelayMs() : stepDelayMs();
        if (delay > 0)
            context.After(TimeSpan.FromMilliseconds(delay), action);
        else
            action();
    }
}
