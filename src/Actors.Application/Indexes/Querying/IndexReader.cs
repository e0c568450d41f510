using System.Diagnostics;
using Actors.Persistence;
using Actors.Persistence.IndexStore;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Indexes;

/// <summary>Reads an index from all groups of the journal, and merges their answers.</summary>
internal sealed class IndexReader(HostedIndex index, PluginData journal, IndexNews news) : IndexSource
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    /// <summary>A node that is cut off gets no news. Its live lists fail with their next read.</summary>
    private static readonly TimeSpan Refresh = TimeSpan.FromSeconds(5);

    private static readonly Comparer<IndexEntry> ByPosition =
        Comparer<IndexEntry>.Create((left, right) => left.Position.Span.SequenceCompareTo(right.Position.Span));

    public override async Task<IndexAnswer> ReadAsync(IndexRead read, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (await journal.FindAsync().ConfigureAwait(false) is not { } groups)
            return new IndexAnswer();
        if (groups.Count == 1)
            return await ReadGroupAsync(groups, group: 0, read, cancellation).ConfigureAwait(false);
        var reads = Enumerable.Range(0, groups.Count).Select(group => ReadGroupAsync(groups, group, read, cancellation));
        return Merge(await Task.WhenAll(reads).ConfigureAwait(false), read.Limit);
    }

    public override Task WhenChangedAsync(IndexRead read, Task<LivePage> page, CancellationToken cancellation)
    {
        if (journal.Known is not { } groups)
            return journal.Settled.WaitAsync(cancellation);
        var topic = IndexKeys.TopicOf(index.In(groups).Definition.Id, read.From.AsSpan(0, Math.Clamp(read.FirstPart, 0, read.From.Length)));
        var changes = groups.Unchecked.Select(group => news.Of(group).Listen(topic, cancellation).NextAsync());
        return Task.WhenAny([.. changes, Task.Delay(Refresh, cancellation)]);
    }

    // A group that has more rows may have some between those of the others, after its last one.
    private static IndexAnswer Merge(IndexAnswer[] answers, int limit)
    {
        var merged = new IndexAnswer { Total = answers.Aggregate(default(Total), (sum, answer) => sum + answer.Total) };
        IEnumerable<IndexEntry> entries = answers.SelectMany(answer => answer.Entries).Order(ByPosition);
        if (answers.Where(answer => !answer.Last.IsEmpty).Select(answer => answer.Entries[^1]).ToList() is [_, ..] ends)
        {
            var known = ends.Min(ByPosition);
            entries = entries.TakeWhile(entry => ByPosition.Compare(entry, known) <= 0);
            merged.Last = known.Position;
        }

        merged.Fill(entries, limit);
        return merged;
    }

    private async Task<IndexAnswer> ReadGroupAsync(JournalGroups groups, int group, IndexRead read, CancellationToken cancellation)
    {
        var client = await groups.ReaderAsync(group).ConfigureAwait(false);
        var definition = index.In(groups).Definition;
        var answer = await ReadWhenReadyAsync(client, definition, read, cancellation).ConfigureAwait(false);
        while (read.Kind is IndexReadKind.Count && !answer.Last.IsEmpty)
        {
            var more = await ReadWhenReadyAsync(client, definition, read.After(answer.Last.Span), cancellation).ConfigureAwait(false);
            more.Total += answer.Total;
            answer = more;
        }

        return answer;
    }

    private static async Task<IndexAnswer> ReadWhenReadyAsync(
        JournalClient group, IndexDefinition definition, IndexRead read, CancellationToken cancellation)
    {
        for (var start = Stopwatch.GetTimestamp(); ; await Task.Delay(Pause, cancellation).ConfigureAwait(false))
        {
            string trouble;
            try
            {
                var answer = await group.Indexes.ReadAsync(definition, read).WaitAsync(cancellation).ConfigureAwait(false);
                if (answer.Trouble.Length == 0)
                    return answer;
                trouble = answer.Trouble;
            }
            catch (OperationFailedException e) when (JournalMachine.UnknownQuery.Matches(e.Message))
            {
                trouble = IndexIncompleteException.WhyBelowLevel;
            }

            if (Stopwatch.GetElapsedTime(start) > MaxWait)
                throw new OperationFailedException(Outcome.Unavailable, $"the index '{definition.Name}' is incomplete: {trouble}");
        }
    }
}
