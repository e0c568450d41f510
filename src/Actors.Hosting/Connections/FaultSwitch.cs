using Actors.Storage;
using Akka.Actor;

namespace Actors.Hosting;

/// <summary>What a person does to a running node to see what happens.</summary>
/// <param name="IsCut">The node loses all messages to and from other nodes.</param>
/// <param name="IsSlow">Each synced write to its disk takes 200 ms longer.</param>
internal sealed record Trial(bool IsCut, bool IsSlow);

/// <summary>Cuts this node off from the others, or slows its disk. Only the nodes of <c>actors up</c> have one.</summary>
internal sealed class FaultSwitch
{
    private static readonly TimeSpan SlowSync = TimeSpan.FromMilliseconds(200);

    private volatile bool _isCut;
    private volatile bool _isSlow;

    public Trial Present => new(_isCut, _isSlow);

    public bool IsCut => _isCut;

    public void Cut(bool on) => _isCut = on;

    public void Slow(bool on) => _isSlow = on;

    public IStore Around(IStore store) => new SlowableStore(store, this);

    /// <summary>Wraps the receiver of messages that pass between this process and another one.</summary>
    public IActorRef Around(IActorRef receiver) => new CuttableRef((IInternalActorRef)receiver, this);

    private sealed class CuttableRef(IInternalActorRef receiver, FaultSwitch faults) : MinimalActorRef
    {
        public override ActorPath Path => receiver.Path;

        public override IActorRefProvider Provider => receiver.Provider;

        protected override void TellInternal(object message, IActorRef sender)
        {
            if (!faults._isCut)
                receiver.Tell(message, sender);
        }
    }

    private sealed class SlowableStore(IStore store, FaultSwitch faults) : IStore
    {
        public byte[]? Get(Table table, ReadOnlySpan<byte> key) => store.Get(table, key);

        public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(Table table, byte[] from, byte[]? to) => store.Scan(table, from, to);

        public long EstimateBytes(Table table, byte[] from, byte[] to) => store.EstimateBytes(table, from, to);

        public IStoreSnapshot Snapshot() => store.Snapshot();

        IStoreSnapshot IStore.SnapshotOfState() => store.SnapshotOfState();

        IStore IStore.InsertedState(byte[] prefix) => store.InsertedState(prefix);

        public void Write(WriteSet writes, bool sync) => store.Write(writes, sync);

        bool IStore.WriteAhead(WriteSet writes, bool sync, Action<Exception?>? inserted)
        {
            var isInserted = store.WriteAhead(writes, sync, inserted);
            if (sync && faults._isSlow)
                Thread.Sleep(SlowSync);
            return isInserted;
        }

        public void Dispose() => store.Dispose();
    }
}
