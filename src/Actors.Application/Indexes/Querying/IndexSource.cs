using Actors.Persistence.IndexStore;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Indexes;

/// <summary>Where a process gets the rows of one index.</summary>
internal abstract class IndexSource
{
    /// <summary>A query waits so long for an index that is incomplete.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);

    protected IndexSource() => Live = new LivePages(this);

    public LivePages Live { get; }

    /// <summary>A whole total, or as many rows as fit into one message.</summary>
    /// <exception cref="OperationFailedException">The index is incomplete, or a group does not answer.</exception>
    public abstract Task<IndexAnswer> ReadAsync(IndexRead read, CancellationToken cancellation);

    /// <summary>Ends when the page may have changed, and after some seconds at the latest. Call it before the page is read.</summary>
    /// <param name="page">The read that follows.</param>
    public abstract Task WhenChangedAsync(IndexRead read, Task<LivePage> page, CancellationToken cancellation);

    /// <summary>As many rows as the limit, unless the range ends earlier.</summary>
    /// <inheritdoc cref="ReadAsync" path="/exception"/>
    public async Task<IndexAnswer> ReadPageAsync(IndexRead read, CancellationToken cancellation)
    {
        var page = await ReadAsync(read, cancellation).ConfigureAwait(false);
        while (page.Entries.Count < read.Limit && !page.Last.IsEmpty)
        {
            if (page.Entries.Sum(entry => entry.Position.Length + entry.Json.Length) > IndexLimits.PageBytes)
                throw new OperationFailedException(Outcome.TooLarge, $"a page may have {IndexLimits.PageBytes} bytes: ask for fewer rows");
            var rest = read.After(page.Last.Span) with { Limit = read.Limit - page.Entries.Count };
            var more = await ReadAsync(rest, cancellation).ConfigureAwait(false);
            page.Entries.AddRange(more.Entries);
            page.Last = more.Last;
        }

        return page;
    }
}
