using System.Text;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;
using Actors.Wire;

namespace Actors.Persistence.Projections;

/// <summary>The commands of some events, and the offset after them.</summary>
internal readonly record struct CommandPart(int Events, string Offset, ReadOnlyMemory<byte> Commands)
{
    public int Bytes => (2 * sizeof(int)) + Offset.Length + Commands.Length;
}

/// <summary>The client of a group's <see cref="ProjectedState"/>. It repeats nothing: after a doubt, the slice is opened again.</summary>
internal sealed class OffsetsInGroup(IReplicatedGroup group)
{
    public async Task<string> OpenAsync(SliceFence fence)
    {
        UntracedWork.Begin();
        return Encoding.UTF8.GetString((await SubmitAsync(ProjectedState.Begin(ProjectStep.Open, fence)).ConfigureAwait(false)).Span);
    }

    public async Task<string> ReadAsync(string projection, int slice)
    {
        var query = ProjectedState.Begin(ProjectStep.Read, new SliceFence(projection, slice, 0));
        return Encoding.UTF8.GetString(PayloadOf(await group.TryQueryAsync(query.Memory).ConfigureAwait(false)).Span);
    }

    /// <summary>Reads the <see cref="CatchUpMark"/> of a slice. Null from a replica of the last release.</summary>
    public async Task<bool?> HasCaughtUpAsync(string projection, int slice)
    {
        var query = ProjectedState.Begin(ProjectStep.HasCaughtUp, new SliceFence(projection, slice, 0));
        var reply = await group.TryQueryAsync(query.Memory).ConfigureAwait(false);
        return reply.Outcome is Outcome.Failed ? null : BitConverter.ToBoolean(PayloadOf(reply).Span);
    }

    public Task CommitAsync(SliceFence fence, string offset, ReadOnlySpan<byte> commands, ProjectStep step = ProjectStep.Commit)
    {
        var request = ProjectedState.Begin(step, fence);
        request.Text(offset);
        request.Raw(commands);
        return SubmitAsync(request);
    }

    /// <summary>Returns how many parts the group has taken.</summary>
    public async Task<int> CommitAsync(SliceFence fence, List<CommandPart> parts, bool isReplay, ProjectStep step = ProjectStep.CommitParts)
    {
        var request = ProjectedState.Begin(step, fence);
        request.Bool(isReplay);
        foreach (var part in parts)
        {
            request.Text(part.Offset);
            request.Block(part.Commands.Span);
        }

        var reply = await group.TrySubmitAsync(request.Memory).ConfigureAwait(false);
        return new ByteReader(PayloadOf(reply)).Int32();
    }

    public Task RewindAsync(SliceFence fence) => SubmitAsync(ProjectedState.Begin(ProjectStep.Rewind, fence));

    public async Task ClearCollectionsAsync(SliceFence fence, CancellationToken stop)
    {
        var from = ReadOnlyMemory<byte>.Empty;
        do
        {
            stop.ThrowIfCancellationRequested();
            var request = ProjectedState.Begin(ProjectStep.Clear, fence);
            request.Block(from.Span);
            from = await SubmitAsync(request).ConfigureAwait(false);
        }
        while (!from.IsEmpty);
    }

    private async Task<ReadOnlyMemory<byte>> SubmitAsync(ByteWriter request) =>
        PayloadOf(await group.TrySubmitAsync(request.Memory).ConfigureAwait(false));

    private ReadOnlyMemory<byte> PayloadOf(GroupReply reply)
    {
        if (reply.Outcome is Outcome.Ok)
            return reply.Payload;
        if (Applied.IsBlame(reply))
            throw new BlamedException(reply.Error);

        // A command above the group's level waits for the upgrade, so it must not look like a failing event.
        var isAboveLevel = MachineCall.UnknownCommand.Matches(reply.Error) || ProjectedState.UnknownStep.Matches(reply.Error);
        var mustWait = isAboveLevel || ProjectedState.Fenced.Matches(reply.Error);
        throw new OperationFailedException(mustWait ? Outcome.Unavailable : reply.Outcome, $"group '{group.Id}': {reply.Error}");
    }
}
