using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Replication.Operations;
using Actors.Wire;

namespace Actors.Typed;

/// <summary>Shows what a typed state machine has stored. It needs none of its types, and writes nothing to the log.</summary>
/// <remarks>Each page is one linearizable read. The state may change between two pages.</remarks>
/// <param name="group">The group, or a shard key of a keyspace.</param>
public sealed class StateInspector(IReplicatedGroup group)
{
    /// <summary>A page of the collections that have items, and of the counters that are not 0.</summary>
    /// <param name="from">The <see cref="StatePage{T}.ContinueWith"/> of the page before; null for the first page.</param>
    /// <param name="limit">The largest number of items, from 1 to 1,000.</param>
    /// <param name="cancellation">Ends the waiting.</param>
    /// <exception cref="ArgumentException">The limit is out of range, or <paramref name="from"/> is not from a page.</exception>
    /// <exception cref="OperationFailedException">There is no answer, or the state machine is not typed.</exception>
    public Task<StatePage<CollectionInfo>> ListCollectionsAsync(
        string? from = null, int limit = Paging.DefaultLimit, CancellationToken cancellation = default) =>
        AskAsync(QueryOf(InspectedList.Collections, from, limit), ReadCollection, cancellation);

    /// <summary>A page of the items of one collection, in their order. A counter has none.</summary>
    /// <inheritdoc cref="ListCollectionsAsync"/>
    public Task<StatePage<CollectionItem>> ListItemsAsync(
        CollectionKind kind, string name, string? from = null, int limit = Paging.DefaultLimit, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (!Enum.IsDefined(kind))
            throw new ArgumentOutOfRangeException(nameof(kind), kind, "there is no such kind of collection");
        return AskAsync(QueryOf(InspectedList.Items, from, limit) with { Kind = kind, Name = name }, ReadItem, cancellation);
    }

    /// <summary>A page of the backlog: the messages by their targets, the timers by their names, and then the first effect.</summary>
    /// <inheritdoc cref="ListCollectionsAsync"/>
    public Task<StatePage<WaitingItem>> ListWaitingAsync(
        string? from = null, int limit = Paging.DefaultLimit, CancellationToken cancellation = default) =>
        AskAsync(QueryOf(InspectedList.Waiting, from, limit), ReadWaiting, cancellation);

    /// <summary>True for the class of a typed state machine.</summary>
    internal static bool CanInspect(Type? machine) =>
        machine is not null && (IsBase(machine) || CanInspect(machine.BaseType));

    private static bool IsBase(Type type) => type.IsGenericType && type.GetGenericTypeDefinition() == typeof(StateMachine<,>);

    private static InspectionQuery QueryOf(InspectedList list, string? from, int limit) => new(list, Paging.StartOf(from, limit), limit);

    private static CollectionInfo ReadCollection(ref ByteReader r) => new((CollectionKind)r.Byte(), r.Text(), r.Int64());

    private static CollectionItem ReadItem(ref ByteReader r) => new(r.Block(), r.Block(), r.Int32());

    private static WaitingItem ReadWaiting(ref ByteReader r) =>
        new((BacklogList)r.Byte(), BacklogPage.TimeOf(r.Int64()), r.Text(), r.Block());

    private static StatePage<T> ReadPage<T>(ReadOnlyMemory<byte> answer, ReadItem<T> read)
    {
        var reader = new ByteReader(answer);
        var next = Paging.CursorOf(reader.Block().Span);
        var items = new List<T>();
        while (reader.Remaining > 0)
            items.Add(read(ref reader));
        return new StatePage<T>(items, next);
    }

    private async Task<StatePage<T>> AskAsync<T>(InspectionQuery query, ReadItem<T> read, CancellationToken cancellation)
    {
        var reply = await group.TryQueryAsync(query.Encode(), cancellation).ConfigureAwait(false);
        if (reply.Outcome is not Outcome.Ok)
            throw Failure(reply.Outcome, reply.Error!);
        if (!reply.Payload.Span.StartsWith(InspectionQuery.AnswerMark))
            throw Failure(Outcome.Failed, "its state machine is not typed");
        return ReadPage(reply.Payload[InspectionQuery.AnswerMark.Length..], read);
    }

    private OperationFailedException Failure(Outcome outcome, string reason) =>
        new(outcome, $"the state of '{group.Id}' cannot be shown: {reason}");
}
