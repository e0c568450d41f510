using System.Buffers;
using Actors.Replication;

namespace Actors.TestKit;

/// <summary>A state machine that sometimes stops for a while in the middle of a query, like a process that is paused there.</summary>
/// <param name="machine">The state machine that answers.</param>
/// <param name="hesitation">Returns the length of the next stop.</param>
/// <param name="block">Blocks the running actor for this time.</param>
internal sealed class HesitantMachine(IStateMachine machine, Func<TimeSpan> hesitation, Action<TimeSpan> block)
    : IStateMachine, INeedsNoGuard
{
    public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply) => machine.Apply(command, context, reply);

    public IReadOnlyList<byte[]>? KeysOf(ReadOnlySpan<byte> command) => machine.KeysOf(command);

    public bool AddsData(ReadOnlySpan<byte> command) => machine.AddsData(command);

    public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply)
    {
        machine.Query(query, state, reply);
        block(hesitation());
    }
}
