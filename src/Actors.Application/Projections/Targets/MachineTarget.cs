using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;
using Actors.Typed.RoundTrips;
using Actors.Wire;
using Akka.Configuration;
using Akka.Persistence.Query;

namespace Actors.Persistence.Projections;

/// <summary>A typed state machine. One entry of its log has the commands of a batch and their offset.</summary>
/// <remarks>A batch has parts, each with its own offset. So the leader can end it where its work would keep the group too long.</remarks>
/// <param name="emits">True when the machine has effects. These get the contexts of their events.</param>
internal sealed class MachineTarget(OffsetsInGroup offsets, Func<EventEnvelope, byte[]?> commandOf, bool emits) : IProjectionTarget
{
    private const int MaxBatchBytes = 64 << 10;

    /// <summary>The parts grow from one event to so many, because an offset may be longer than a command.</summary>
    private const int MaxPartEvents = 8;

    private static readonly Type[] Emitters = [typeof(StateMachine<,,>), typeof(MessagingStateMachine<,,>)];

    /// <exception cref="ConfigurationException">The projection is no state machine for such commands.</exception>
    public static MachineTarget Of<TCommand>(IProjection projection, IReplicatedGroup group, Func<EventEnvelope, TCommand?> commandOf)
        where TCommand : class
    {
        var machine = projection as ITakesCommands<TCommand> ?? throw new ConfigurationException(
            $"the projection {projection.GetType().Name} must be a StateMachine<{typeof(TCommand).Name}, TReply>");
        var emits = StateFields.WithBases(projection.GetType())
            .Any(type => type.IsGenericType && Emitters.Contains(type.GetGenericTypeDefinition()));
        return new(new OffsetsInGroup(group), envelope => commandOf(envelope) is { } command ? machine.Encode(command) : null, emits);
    }

    public Task<string> OpenAsync(SliceFence fence, CancellationToken stop) => offsets.OpenAsync(fence);

    public Task<string> ReadOffsetAsync(string projection, int slice, CancellationToken stop) => offsets.ReadAsync(projection, slice);

    /// <inheritdoc cref="OffsetsInGroup.HasCaughtUpAsync"/>
    public Task<bool?> HasCaughtUpAsync(string projection, int slice) => offsets.HasCaughtUpAsync(projection, slice);

    public async Task<int> CommitAsync(SliceFence fence, IReadOnlyList<PendingEvent> events, CancellationToken stop)
    {
        var withContexts = emits && events.Any(each => each.Context.Length > 0);
        try
        {
            return await CommitAsync(fence, events, withContexts).ConfigureAwait(false);
        }
        catch (OperationFailedException e) when (withContexts && ProjectedState.UnknownStep.Matches(e.Message))
        {
            // The group is below the level, and a roll-out must not stop the projection.
            return await CommitAsync(fence, events, withContexts: false).ConfigureAwait(false);
        }
    }

    public Task CommitOffsetAsync(SliceFence fence, string offset, CancellationToken stop) => offsets.CommitAsync(fence, offset, []);

    public async Task ClearAsync(SliceFence fence, CancellationToken stop)
    {
        await offsets.RewindAsync(fence).ConfigureAwait(false);
        await offsets.ClearCollectionsAsync(fence, stop).ConfigureAwait(false);
    }

    private async Task<int> CommitAsync(SliceFence fence, IReadOnlyList<PendingEvent> events, bool withContexts)
    {
        var parts = Encode(events, withContexts);
        try
        {
            var step = withContexts ? ProjectStep.CommitPartsWithContexts : ProjectStep.CommitParts;
            var committed = await offsets.CommitAsync(fence, parts, events[0].IsReplay, step).ConfigureAwait(false);
            return parts.Take(committed).Sum(part => part.Events);
        }
        catch (OperationFailedException e) when (e.Outcome.IsPermanentFailure())
        {
            throw new EventFailedException(e);
        }
    }

    /// <summary>The commands of as many events as fit into an entry. Either all of them are replayed, or none is.</summary>
    private List<CommandPart> Encode(IReadOnlyList<PendingEvent> events, bool withContexts)
    {
        var parts = new List<CommandPart>();
        var taken = 0;
        var bytes = 0;
        while (taken < events.Count && events[taken].IsReplay == events[0].IsReplay)
        {
            var part = EncodePart(events, taken, Math.Clamp(taken, 1, MaxPartEvents), withContexts);
            bytes += part.Bytes;
            if (taken > 0 && bytes > MaxBatchBytes)
                break;
            parts.Add(part);
            taken += part.Events;
        }

        return parts;
    }

    private CommandPart EncodePart(IReadOnlyList<PendingEvent> events, int first, int maxEvents, bool withContexts)
    {
        var commands = new ByteWriter();
        var end = Math.Min(events.Count, first + maxEvents);
        var next = first;
        try
        {
            for (; next < end && events[next].IsReplay == events[first].IsReplay; next++)
            {
                foreach (var envelope in events[next].Envelopes)
                {
                    if (commandOf(envelope) is not { } command)
                        continue;
                    if (withContexts)
                        commands.Text(events[next].Context);
                    commands.Block(command);
                }
            }
        }
        catch (Exception e)
        {
            throw new EventFailedException(e);
        }

        return new CommandPart(next - first, events[next - 1].OffsetText, commands.Memory);
    }
}
