using System.Buffers;
using Actors.Replication;

namespace Actors.Swarms;

/// <summary>A state machine that sometimes stops for a while in the middle of a query, like a process that is paused there.</summary>
/// <param name="machine">The state machine that answers.</param>
/// <param name="hesitation">Returns the length of the next stop.</param>
/// <param name="block">Blocks the running actor for this time.</param>
internal sealed class HesitantMachine(IStateMachine machine, Func<TimeSpan> hesitation, Action<TimeSpan> block)
    : IStateMachine, INeedsNoGuard, IPrefetches
{
    /// <summary>True lets a query find that its rows are not in memory.</summary>
    public Func<bool> IsCold { get; init; } = () => false;

    /// <summary>Blocks the reader that runs a prefetch.</summary>
    public Action WaitForDisk { get; init; } = () => { };

    public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply) => machine.Apply(command, context, reply);

    public IReadOnlyList<byte[]>? KeysOf(ReadOnlySpan<byte> command) => machine.KeysOf(command);

    public bool AddsData(ReadOnlySpan<byte> command) => machine.AddsData(command);

    public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply)
    {
        var mayEnd = state is StateSpace { Timer: not null } or Actors.Replication.Chain.DirtyKeys;
        if (mayEnd && IsCold())
            throw new ColdStateException();
        machine.Query(query, state, reply);
        block(hesitation());
    }

    public QueryReads ReadsOf(ReadOnlySpan<byte> query) => (machine as IPrefetches)?.ReadsOf(query) ?? QueryReads.InPlace;

    public Prefetch PrefetchOf(ReadOnlyMemory<byte> query, IStateReader state) =>
        ((IPrefetches)machine).PrefetchOf(query, state) + (_ => WaitForDisk());
}
