namespace Actors.Replication;

/// <summary>How a query reads the disk.</summary>
internal enum QueryReads
{
    /// <summary>The replica reads, whatever that takes.</summary>
    InPlace,

    /// <summary>A few rows, as for a recovery. Lookups get the disk first.</summary>
    Lookup,

    /// <summary>A page of many rows.</summary>
    Scan,
}

/// <summary>Lets other threads read the disk for a query, so that the replica can go on. Only built-in machines have it.</summary>
/// <remarks>
/// A prefetch brings the rows of a query into the store's cache, and the replica then runs the query. So a wrong prefetch costs only
/// time. A <see cref="ColdStateException"/> may end such a query at any read, so the query must leave its fields in order.
/// </remarks>
internal interface IPrefetches
{
    /// <summary>Must not throw, also for a malformed query.</summary>
    QueryReads ReadsOf(ReadOnlySpan<byte> query);

    /// <summary>The prefetch runs on another thread. It must use no field that changes, and no class of the application.</summary>
    Prefetch PrefetchOf(ReadOnlyMemory<byte> query, IStateReader state);
}

/// <summary>Reads rows, only to bring them into the store's cache. Its exceptions are ignored.</summary>
internal delegate void Prefetch(IStateReader stored);

/// <summary>Ends a query when the store has become slow. The replica runs the query again after a prefetch.</summary>
internal sealed class ColdStateException() : Exception("the rows of the query are not in memory");
