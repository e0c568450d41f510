using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence;

/// <summary>What a subscriber lacks of the deleted events of one persistence id. The numbers are on the wire.</summary>
internal enum DeletionState : byte
{
    /// <summary>They were erased, or the subscriber has passed them.</summary>
    NotNeeded = 0,

    /// <summary>It can still read them.</summary>
    Kept = 1,

    /// <summary>They are removed, and it may not have passed them.</summary>
    Gone = 2,
}

/// <summary>The queries about several persistence ids. A replica of the last release is asked for each id.</summary>
internal static class StreamQueries
{
    /// <summary>So many of the longest ids fit into one query.</summary>
    public const int MaxIds = 50;

    /// <summary>For each id, the name of the entities that own it. It is empty unless an entity has committed there.</summary>
    public static async Task<string[]> ReadOwnersAsync(JournalClient client, string[] ids)
    {
        var query = JournalClient.Begin(JournalRequest.ReadOwners);
        Array.ForEach(ids, query.Text);
        if (await client.TryQueryAsync(query).ConfigureAwait(false) is not { } bytes)
            return Array.ConvertAll(await ReadStartsAsync(client, ids).ConfigureAwait(false), start => start.Head.Type);
        var answer = new ByteReader(bytes);
        var owners = new string[ids.Length];
        for (var i = 0; i < owners.Length; i++)
            owners[i] = answer.Text();
        return owners;
    }

    /// <summary>For each id, the number of the event that marks its last erasure; 0 for none.</summary>
    public static async Task<long[]> ReadLastErasuresAsync(JournalClient client, string[] ids)
    {
        var query = JournalClient.Begin(JournalRequest.ReadLastErasures);
        Array.ForEach(ids, query.Text);
        if (await client.TryQueryAsync(query).ConfigureAwait(false) is not { } bytes)
            return Array.ConvertAll(await ReadStartsAsync(client, ids).ConfigureAwait(false), start => start.Erasure);
        var answer = new ByteReader(bytes);
        var erasures = new long[ids.Length];
        for (var i = 0; i < erasures.Length; i++)
            erasures[i] = answer.Int64();
        return erasures;
    }

    /// <param name="after">The place that the subscriber has reached.</param>
    public static async Task<DeletionState[]> ReadDeletionsAsync(JournalClient client, Subscriber subscriber, string[] ids, long after)
    {
        var query = JournalClient.Begin(JournalRequest.ReadDeletions);
        subscriber.Write(query);
        query.Int64(after);
        Array.ForEach(ids, query.Text);
        if (await client.TryQueryAsync(query).ConfigureAwait(false) is { } answer)
            return Array.ConvertAll(answer.ToArray(), state => (DeletionState)state);
        var starts = await ReadStartsAsync(client, ids).ConfigureAwait(false);
        return Array.ConvertAll(starts, start => start.Deleted < Math.Max(1, start.Erasure) ? DeletionState.NotNeeded : DeletionState.Gone);
    }

    /// <summary>Answers <see cref="JournalRequest.ReadOwners"/>.</summary>
    public static void AnswerOwners(ref ByteReader reader, IStateReader state, ByteWriter answer)
    {
        while (reader.Remaining > 0)
            answer.Text(EntityHead.In(EntitySpace.Of(state, reader.Block().Span)).Type);
    }

    /// <summary>Answers <see cref="JournalRequest.ReadLastErasures"/>.</summary>
    public static void AnswerLastErasures(ref ByteReader reader, IStateReader state, ByteWriter answer)
    {
        while (reader.Remaining > 0)
            answer.Int64(Erasures.LastIn(EntitySpace.Of(state, reader.Block().Span)));
    }

    /// <summary>Answers <see cref="JournalRequest.ReadDeletions"/>.</summary>
    public static void AnswerDeletions(ref ByteReader reader, IStateReader state, ByteWriter answer)
    {
        var subscriber = Subscriber.Read(ref reader);
        var after = reader.Int64();
        var subscription = Subscriptions.In(state).Find(each => each.Subscriber == subscriber);
        while (reader.Remaining > 0)
            answer.Byte((byte)DeletionOf(state, reader.Block(), subscription, after));
    }

    private static Task<EntityStart[]> ReadStartsAsync(JournalClient client, string[] ids) =>
        Task.WhenAll(ids.Select(id => client.Entities.ReadStartAsync(id)));

    private static DeletionState DeletionOf(IStateReader state, ReadOnlyMemory<byte> id, Subscription? subscription, long after)
    {
        var record = IdRecord.Of(state, id.Span) ?? IdRecord.New;
        var firstUnerased = Math.Max(1, Erasures.LastIn(EntitySpace.Of(state, id.Span)));
        if (record.Deleted < firstUnerased)
            return DeletionState.NotNeeded;

        var kept = subscription is { RangeBytes: > 0 } ? KeptRange.FirstHeldBy(state, id, subscription.Id) : null;
        var firstReadable = kept?.First ?? record.Removed + 1;
        var row = new EventRows(state, id).Get(firstReadable);
        var hasPassedRemoved = !row.IsEmpty && new ByteReader(row).Int64() <= after;
        if (firstReadable > firstUnerased && !hasPassedRemoved)
            return DeletionState.Gone;
        return firstReadable <= record.Deleted ? DeletionState.Kept : DeletionState.NotNeeded;
    }
}
