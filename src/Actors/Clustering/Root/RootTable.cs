using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Clustering;

/// <summary>Reads and changes the root through its quorum. Each failure is an <see cref="OperationFailedException"/>.</summary>
/// <param name="group">The client of the root.</param>
/// <param name="known">This node's copy.</param>
/// <param name="learn">Adds a page to that copy.</param>
internal sealed class RootTable(IReplicatedGroup group, Func<RootCopy> known, Func<RootPage, Task> learn)
{
    /// <summary>Why this node cannot ask the root yet; usually null.</summary>
    public Func<string?> WhyUnavailable { get; init; } = () => null;

    /// <summary>For one task of a client node. It keeps the pages for itself.</summary>
    public static RootTable OfClient(IReplicatedGroup group, RootCopy copy) => new(group, () => copy, page =>
    {
        copy = copy.With(page);
        return Task.CompletedTask;
    });

    /// <summary>A copy with every change that was made before the call.</summary>
    public async Task<RootCopy> ReadAsync()
    {
        if (WhyUnavailable() is { } reason)
            throw new OperationFailedException(Outcome.Unavailable, reason);
        while (true)
        {
            var reply = await group.TryQueryAsync(RootMachine.After(known().Cursor)).ConfigureAwait(false);
            var page = RootFields.Decode(PayloadOf(reply), RootPage.Read);
            if (page.Cursor < page.After)
                throw new OperationFailedException(Outcome.Unavailable, "the root was given up by an accepted loss, and does not know yet");
            await learn(page).ConfigureAwait(false);
            if (page.IsLast)
                return known();
        }
    }

    /// <summary>Writes the rows that <paramref name="change"/> returns, until it returns none. Returns the copy after that.</summary>
    /// <remarks>The rows of one call are written atomically, as far as they fit <see cref="RootRow.Batch"/>.</remarks>
    public async Task<RootCopy> ChangeAsync(Func<RootCopy, IEnumerable<RootRow>> change)
    {
        while (true)
        {
            var copy = await ReadAsync().ConfigureAwait(false);
            if (RootRow.Batch(change(copy)) is not [_, ..] rows)
                return copy;
            await TryWriteAsync(copy, rows).ConfigureAwait(false);
        }
    }

    /// <summary>Writes the rows, unless the root has changed since <paramref name="copy"/> was read.</summary>
    public async Task<bool> TryWriteAsync(RootCopy copy, IReadOnlyList<RootRow> rows) =>
        PayloadOf(await group.TrySubmitAsync(RootMachine.Write(copy.Cursor, rows)).ConfigureAwait(false)).Span is [1];

    private static ReadOnlyMemory<byte> PayloadOf(GroupReply reply) => reply.Outcome is Outcome.Ok
        ? reply.Payload
        : throw new OperationFailedException(reply.Outcome, $"group '{ReservedGroups.Root}': {reply.Error}");
}
