using System.Diagnostics;
using System.Linq.Expressions;
using System.Runtime.CompilerServices;
using Actors.Hosting;
using Actors.Indexes;
using Actors.Persistence.IndexStore;
using Actors.Replication.Operations;
using Akka.Actor;

namespace Actors;

/// <summary>A row of an index.</summary>
/// <param name="Id">The id of its entity.</param>
/// <param name="Row">What <c>Index</c> has added.</param>
public sealed record IndexItem<TRow>(string Id, TRow Row);

/// <summary>Some rows of an index, in the order of their keys, and then of their ids.</summary>
/// <param name="Items">As many as were asked for, except on the last page.</param>
/// <param name="Next">The cursor of the next page; null on the last one.</param>
public sealed record IndexPage<TRow>(IReadOnlyList<IndexItem<TRow>> Items, string? Next);

/// <summary>The rows of an index, or those that <see cref="Where"/> has chosen. Ask the services for it.</summary>
/// <remarks>
/// A query sees each write that was acknowledged before it began, and wakes no entity. It waits five seconds for an index that is
/// incomplete, and then throws an <see cref="OperationFailedException"/>.
/// </remarks>
/// <typeparam name="TRow">The record in <see cref="IIndexes{TState, TRow}"/>.</typeparam>
public sealed class EntityIndex<TRow>
{
    /// <summary>A key that moves between two groups can show both of its holders for a moment.</summary>
    private const int LookUps = 3;

    private readonly IndexLayout _layout = IndexLayout.Of(typeof(TRow));
    private readonly IndexAccess<TRow> _access;
    private readonly KeyFilter _filter;
    private readonly bool _allowsStale;

    /// <param name="system">The application's actor system.</param>
    /// <exception cref="Akka.Configuration.ConfigurationException">The record is no index, or no entity of this node has it.</exception>
    public EntityIndex(ActorSystem system)
    {
        _access = HostParts.Of(system).NewIndexAccess<TRow>();
        _filter = new KeyFilter(_layout, conditions: []);
    }

    private EntityIndex(IndexAccess<TRow> access, KeyFilter filter, bool allowsStale)
    {
        _access = access;
        _filter = filter;
        _allowsStale = allowsStale;
    }

    /// <summary>Chooses rows: by <c>==</c> on the leading members of the key, and then by one range or <c>StartsWith</c>.</summary>
    /// <exception cref="NotSupportedException">The index cannot answer that without a scan.</exception>
    /// <exception cref="ArgumentException">No key can have a value, as with too long a text.</exception>
    public EntityIndex<TRow> Where(Expression<Func<TRow, bool>> condition)
    {
        ArgumentNullException.ThrowIfNull(condition);
        return new EntityIndex<TRow>(_access, _filter.And(WhereParser.Parse(_layout, condition)), _allowsStale);
    }

    /// <summary>Answers although the rows of some entities are outdated or missing. It still waits for the first build.</summary>
    public EntityIndex<TRow> AllowStale() => new(_access, _filter, allowsStale: true);

    /// <summary>Reads one page. Between two pages, a row whose key changes may be missed or repeated.</summary>
    /// <param name="size">From 1 to 1,000 rows.</param>
    /// <param name="after">The <see cref="IndexPage{TRow}.Next"/> of the page before; null for the first one.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="ArgumentException">The size is refused, or the cursor is not of this query.</exception>
    public async Task<IndexPage<TRow>> PageAsync(int size, string? after = null, CancellationToken cancellation = default) =>
        PageOf(await ReadAsync(_filter.Page(size, after, _allowsStale), cancellation).ConfigureAwait(false));

    /// <summary>Reads the first page.</summary>
    public Task<IndexPage<TRow>> PageAsync(int size, CancellationToken cancellation) => PageAsync(size, after: null, cancellation);

    /// <summary>The row with a unique key; null if no entity has it.</summary>
    /// <param name="key">Compares each member of the key with <c>==</c>.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="NotSupportedException">Several rows may fit.</exception>
    /// <exception cref="InvalidOperationException">Several entities have the key, as from before the index was added.</exception>
    public async Task<IndexItem<TRow>?> FindAsync(Expression<Func<TRow, bool>> key, CancellationToken cancellation = default)
    {
        var filter = Where(key)._filter;
        if (!_layout.IsUnique || filter.Equalities < _layout.Keys.Length)
            throw new NotSupportedException(
                $"FindAsync needs the whole key of a [UniqueIndex]: use Where and PageAsync for '{_layout.Name}'");
        if (_layout.HasNull(filter.Prefix))
            return null;
        for (var attempt = 1; ; attempt++)
        {
            var found = (await ReadAsync(filter.Page(size: 2, after: null, _allowsStale), cancellation).ConfigureAwait(false)).Entries;
            if (found.Count < 2)
                return found is [var only] ? ItemOf(only) : null;
            if (attempt == LookUps)
            {
                throw new InvalidOperationException($"'{ItemOf(found[0]).Id}' and '{ItemOf(found[1]).Id}' have the same key in the unique "
                    + $"index '{_layout.Name}', from a release without it: change one of them");
            }
        }
    }

    /// <summary>The number of rows. Without a stored total, it reads them all, in steps of 2,000.</summary>
    /// <remarks>There is a total of the whole index, and of each key up to a member with <see cref="IndexKeyAttribute.Totals"/>.</remarks>
    public async Task<long> CountAsync(CancellationToken cancellation = default) =>
        (await ReadAsync(_filter.Total(_allowsStale), cancellation).ConfigureAwait(false)).Total.Rows;

    /// <summary>The sum of the member with <see cref="SummedAttribute"/>. It reads what <see cref="CountAsync"/> does.</summary>
    /// <exception cref="NotSupportedException">The record has no such member.</exception>
    /// <exception cref="OverflowException">The sum does not fit a <see cref="long"/>.</exception>
    public async Task<long> SumAsync(CancellationToken cancellation = default)
    {
        if (_layout.Summed is null)
            throw new NotSupportedException($"the index '{_layout.Name}' has no sum: mark a whole number in it with [Summed]");
        return checked((long)(await ReadAsync(_filter.Total(_allowsStale), cancellation).ConfigureAwait(false)).Total.Sum);
    }

    /// <summary>The first page now, and again whenever it differs, at most ten times a second.</summary>
    /// <remarks>The stream ends when the host stops. It throws as a query does, so it never shows an old page for long.</remarks>
    /// <inheritdoc cref="PageAsync(int, string?, CancellationToken)"/>
    public IAsyncEnumerable<IndexPage<TRow>> WatchAsync(int size, CancellationToken cancellation = default) =>
        WatchAsync(_filter.Page(size, after: null, _allowsStale), cancellation);

    private async IAsyncEnumerable<IndexPage<TRow>> WatchAsync(IndexRead read, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _access.Stopping);
        var pages = _access.Source.Live.WatchAsync(read, stop.Token).GetAsyncEnumerator(CancellationToken.None);
        await using (pages.ConfigureAwait(false))
        {
            while (await TryMoveAsync().ConfigureAwait(false))
                yield return PageOf(pages.Current.Answer);
        }

        // The web server waits for its requests, so they must end without an error.
        async Task<bool> TryMoveAsync()
        {
            try
            {
                return await pages.MoveNextAsync().ConfigureAwait(false);
            }
            catch (Exception) when (_access.Stopping.IsCancellationRequested)
            {
                return false;
            }
        }
    }

    private async Task<IndexAnswer> ReadAsync(IndexRead read, CancellationToken cancellation)
    {
        var start = Stopwatch.GetTimestamp();
        var isAnswered = false;
        try
        {
            var answer = await _access.Source.ReadPageAsync(read, cancellation).ConfigureAwait(false);
            isAnswered = true;
            return answer;
        }
        finally
        {
            IndexMeter.RecordQuery(_layout.Name, isAnswered, start);
        }
    }

    private IndexItem<TRow> ItemOf(IndexEntry entry) => new(IndexKeys.IdAt(entry.Position.Span), _access.Codec.Decode(entry.Json.Span));

    private IndexPage<TRow> PageOf(IndexAnswer answer) => new(answer.Entries.ConvertAll(ItemOf), _filter.CursorAfter(answer));
}

/// <summary>What the queries of one index need from their process.</summary>
/// <param name="source">Called at the first query, because the services may ask for an index before the node has started.</param>
internal sealed class IndexAccess<TRow>(Func<IndexSource> source, RowCodec<TRow> codec, CancellationToken stopping)
{
    public IndexSource Source => field ?? LazyInitializer.EnsureInitialized(ref field, source);

    public RowCodec<TRow> Codec => codec;

    public CancellationToken Stopping => stopping;
}
