using Akka.Actor;
using Akka.Persistence;

namespace Actors.Persistence;

/// <summary>Tells a persistent actor how its write has ended, in the messages of Akka's journal protocol.</summary>
internal sealed class WriteReplies(IActorRef journal)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<IActorRef, Task> _open = [];

    /// <summary>An actor may send its next write after the first reply. The replies to that write wait for the earlier ones.</summary>
    public async Task SendAsync(WriteMessages request, Task write)
    {
        var (sent, earlier) = (new TaskCompletionSource(), (Task?)null);
        lock (_lock)
            (earlier, _open[request.PersistentActor]) = (_open.GetValueOrDefault(request.PersistentActor), sent.Task);
        await (earlier ?? Task.CompletedTask).ConfigureAwait(false);
        await write.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Send(request, write);
        lock (_lock)
        {
            if (_open[request.PersistentActor] == sent.Task)
                _open.Remove(request.PersistentActor);
        }

        sent.SetResult();
    }

    private void Send(WriteMessages request, Task write)
    {
        var failure = write.IsCanceled ? new TaskCanceledException(write) : write.Exception?.InnerException;
        var (actor, instance) = (request.PersistentActor, request.ActorInstanceId);
        if (failure is null)
            actor.Tell(WriteMessagesSuccessful.Instance, journal);
        else
            actor.Tell(new WriteMessagesFailed(failure, request.Messages.OfType<AtomicWrite>().Count()), journal);
        foreach (var envelope in request.Messages)
        {
            if (envelope is not AtomicWrite { Payload: IReadOnlyList<IPersistentRepresentation> events })
            {
                actor.Tell(new LoopMessageSuccess(envelope.Payload, instance), envelope.Sender);
                continue;
            }

            for (var i = 0; i < events.Count; i++)
            {
                var one = events[i];
                object reply = failure is null ? new WriteMessageSuccess(one, instance) : new WriteMessageFailure(one, failure, instance);
                actor.Tell(reply, one.Sender);
            }
        }
    }
}
