using Actors.Hosting;
using Actors.Storage;

namespace Actors;

/// <summary>Lowers the limit of the heap in a small container, so that the store and the runtime fit beside it.</summary>
/// <remarks>.NET leaves them only a quarter. Under load, garbage fills the rest, and the kernel kills the process.</remarks>
internal sealed class HeapLimit : NodeFeature
{
    private const string Setting = "GCHeapHardLimit";

    /// <summary>Compiled code, stacks, and the buffers of sockets.</summary>
    private const long RuntimeBytes = 144 << 20;

    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Persistence, Lower)];

    /// <summary>Null when the limit stays: it leaves enough room, or it is not the default of a container.</summary>
    public static long? For(long heap, long container, long storeBytes)
    {
        var isDefault = Math.Abs(heap - (container / 4 * 3)) < container / 100;
        var fitting = Math.Max(container / 8 * 5, container - RuntimeBytes - storeBytes);
        return isDefault && fitting < heap ? fitting : null;
    }

    private static void Lower(HostParts parts)
    {
        if (parts.Host.Node.Memory is not { } memory)
            return;

        // The runtime names the container's limit only by its threshold, which is 90 % of it.
        var container = GC.GetGCMemoryInfo().HighMemoryLoadThresholdBytes / 9 * 10;
        if (For(MemoryBudget.Available, container, memory.BlockCache + memory.WriteBuffers) is not { } limit)
            return;
        try
        {
            AppContext.SetData(Setting, (ulong)limit);
            GC.RefreshMemoryLimit();
        }
        catch (InvalidOperationException)
        {
            AppContext.SetData(Setting, (ulong)MemoryBudget.Available);     // the application uses more already
        }
    }
}
