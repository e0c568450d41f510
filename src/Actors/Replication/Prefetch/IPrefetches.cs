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

/// <summary>A state machine of the library whose queries can wait for the disk without stopping their group.</summary>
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

/// <summary>Ends a query whose reads have turned out to wait for the disk. It runs again after a prefetch.</summary>
internal sealed class ColdStateException() : Exception("the rows of the query are not in memory");
