using Actors.Storage;

namespace Actors.Replication.StateTransfer;

/// <summary>Shows a frozen state under the keys of the store.</summary>
internal sealed class FrozenStateSnapshot(FrozenState state, StateKeys keys) : IStoreSnapshot
{
    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(Table table, byte[] from, byte[]? to)
    {
        byte[] end = to is null || to.AsSpan().SequenceEqual(keys.End) ? [StateSpace.MachineSpace + 1] : keys.Inner(to);
        return state.Scan(keys.Inner(from), end).Select(pair => KeyValuePair.Create(keys.Of(pair.Key), pair.Value));
    }

    public void Dispose() => state.Dispose();
}
