using Akka.Actor;

namespace Actors.Storage;

/// <summary>The memory that a node may use for its store and for the buffers of all its groups, and the part of each use.</summary>
/// <param name="Bytes">The setting <c>actors.memory</c>.</param>
internal sealed record MemoryBudget(long Bytes)
{
    public const long Least = 32 << 20;

    /// <summary>The default where no container limits the process. Other programs share such a machine.</summary>
    private const long MostWithoutLimit = 1L << 30;

    private const long LeastDeliveries = 1 << 20;

    /// <summary>The memory that .NET allows this process: that of the machine, or three quarters of the limit of a container.</summary>
    public static long Available { get; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>A quarter of <see cref="Available"/>.</summary>
    public static MemoryBudget Default { get; } =
        For(Available, isLimited: GC.GetConfigurationVariables().GetValueOrDefault("GCHeapHardLimit") is > 0L or > 0UL);

    /// <summary>The read cache of RocksDB, with indexes and filters.</summary>
    public long BlockCache => Bytes / 8 * 3;

    /// <summary>The rows that RocksDB has not written to its files yet.</summary>
    public long WriteBuffers => Bytes / 8;

    /// <summary>The places of the entries in the write-ahead log.</summary>
    public long LogIndex => Bytes / 16;

    /// <summary>The rows that wait for RocksDB. Nearly all of them are counted in a <see cref="GroupMemory"/> already.</summary>
    public long InsertQueue => Bytes / 16;

    public static MemoryBudget For(long available, bool isLimited) =>
        new(Math.Clamp(available / 4, Least, isLimited ? long.MaxValue : MostWithoutLimit));

    /// <summary>The messages that each of <paramref name="groups"/> broadcast groups or topics keeps for its listeners.</summary>
    /// <remarks>It comes on top of the other parts.</remarks>
    public long DeliveriesOf(int groups) => Math.Max(LeastDeliveries, Bytes / 4 / Math.Max(1, groups));

    /// <summary>The equal part of each of <paramref name="groups"/> replicas.</summary>
    public GroupMemory ShareOf(int groups)
    {
        var bytes = Bytes / Math.Max(1, groups);
        return new GroupMemory(History: bytes / 4, LogCache: bytes / 16, Changes: bytes / 16, Transfers: bytes / 16);
    }
}

/// <summary>The bytes of a <see cref="MemoryBudget"/> that one replica may use.</summary>
/// <param name="History">The changes that are kept for watches.</param>
/// <param name="LogCache">The durable entries that are kept for other replicas.</param>
/// <param name="Changes">The applied changes that the store does not have yet.</param>
/// <param name="Transfers">The chunks of state on their way to other replicas.</param>
internal sealed record GroupMemory(long History, long LogCache, long Changes, long Transfers) : INoSerializationVerificationNeeded
{
    public static readonly GroupMemory Unlimited = new(long.MaxValue, long.MaxValue, long.MaxValue, long.MaxValue);

    /// <summary>A shard's part of the <see cref="LogBudget"/>.</summary>
    public long ShardLog { get; init; } = long.MaxValue;

    /// <summary>Each group's part of <see cref="Volume.LogBytes"/>.</summary>
    public long StoredLog { get; init; } = long.MaxValue;
}
