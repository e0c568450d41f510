using Actors.Storage;
using Akka.Actor;

namespace Actors.Replication.StateTransfer;

/// <summary>The way of a receiver to the store. A stopped actor still ends its message, but must not write after its replica.</summary>
internal sealed class ClosableWriter(IActorRef writer)
{
    private readonly Lock _gate = new();
    private bool _isClosed;

    public void Tell(StoreWrite write)
    {
        lock (_gate)
        {
            if (!_isClosed)
                writer.Tell(write);
        }
    }

    public void Close()
    {
        lock (_gate)
            _isClosed = true;
    }
}
