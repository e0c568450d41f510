using System.Buffers;
using System.Buffers.Binary;
using Actors.Membership;
using Actors.Wire;

namespace Actors.Replication.Order;

/// <summary>A total order as a state machine. It gives each entry its place, and keeps the latest entries for members that lag.</summary>
/// <remarks>
/// The state has a pair for each run of entries that were ordered together, under the place of its last entry. For each node it has the latest incarnation, and the last number with a place.
/// It also has the last place. Each number of an incarnation gets one place, so a request may be repeated. A request of an earlier incarnation is refused, even if it was only late.
/// From <see cref="GroupLevel.ExpiringMessages"/> on, the time of its sender may follow the place in the key of a run.
/// </remarks>
[StateMachineName("Actors.Replication.Order.OrderMachine")]
internal sealed class OrderMachine : IStateMachine, INeedsNoGuard
{
    private const byte Runs = (byte)'r', Nodes = (byte)'n', Reach = (byte)'o', Expired = (byte)'e';

    /// <summary>One command deletes at most so many runs.</summary>
    private const int MaxExpiredRuns = 2_000;

    /// <summary>A run with a time so far ahead counts as old, so that a wrong clock cannot keep it and all later ones.</summary>
    private const long ClockToleranceMs = 60_000;

    /// <summary>The prefix of all published keys.</summary>
    public static readonly ReadOnlyMemory<byte> RunPrefix = new[] { Runs };

    /// <inheritdoc/>
    public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(reply);
        var order = Read(command);
        var (asked, kept, keptBytes) = order;
        var (state, reach) = (context.State, ReachOf(context.State));
        var hasTimes = state.LibraryLevel >= GroupLevel.ExpiringMessages;
        if (hasTimes && order.ExpiresBefore > 0)
        {
            reply.Write([Expire(state, reach, order) ? (byte)1 : (byte)0]);
            return;
        }

        if (asked is not { Entries.Count: > 0, FirstNumber: > 0 })
            throw new CommandRejectedException("there is nothing to order");
        var (incarnation, last) = LastOf(state, asked.Node);
        if (asked.Incarnation < incarnation)
            throw new CommandRejectedException($"{asked.Node} has begun a later life");
        if (asked.Incarnation > incarnation)
            last = 0;
        if (asked.FirstNumber > last + 1)
            throw new CommandRejectedException($"number {asked.FirstNumber} of {asked.Node} comes before {last + 1}");
        var skipped = (int)Math.Min(last + 1 - asked.FirstNumber, asked.Entries.Count);
        if (skipped == asked.Entries.Count)
            return;
        var run = new OrderedEntries(reach.Last + 1, asked.Node, asked.Incarnation, last + 1, [.. asked.Entries.Skip(skipped)]);
        var (key, bytes) = (KeyOf(run.Last), OrderCodec.WriteRun(run));
        state.Put(hasTimes && order.Time > 0 ? [.. key, .. Numbers(order.Time)] : key, bytes);
        state.Put(KeyOf(asked.Node), Numbers(asked.Incarnation, last + run.Entries.Count));
        reach = Forget(state, reach with { Last = run.Last, Bytes = reach.Bytes + bytes.Length }, kept, keptBytes);
        state.Put([Reach], Numbers(reach.Forgotten, reach.Last, reach.Bytes));
        context.Publish(key, bytes);
    }

    /// <summary>Answers a query. The query is a place, and the reply is the page after it.</summary>
    public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(reply);
        if (query.Length != 8)
            throw new CommandRejectedException("the place to read after has 8 bytes");
        var reach = ReachOf(state);
        var after = Math.Max(BinaryPrimitives.ReadInt64LittleEndian(query), reach.Forgotten);
        var runs = new List<byte[]>();
        var bytes = 0;
        long? firstTime = null;
        foreach (var (key, run) in state.Scan(KeyOf(after + 1), [Runs + 1]))
        {
            if (runs.Count > 0 && bytes + run.Length > OrderCodec.MaxPageBytes)
                break;
            firstTime ??= TimeIn(key);
            runs.Add(run);
            bytes += run.Length;
        }

        var w = new ByteWriter();
        OrderCodec.WritePage(w, reach.Forgotten, reach.Last, runs);
        var expired = state.Get([Expired]) is { } place ? Number(place, 0) : 0;
        if (expired > 0 || firstTime > 0)
            w.Raw(Numbers(expired, firstTime ?? 0));
        reply.Write(w.Written);
    }

    /// <summary>Returns true when there may be more to delete.</summary>
    private static bool Expire(IStateSpace state, OrderReach reach, OrderCommand order)
    {
        var old = state.Scan(KeyOf(reach.Forgotten + 1), [Runs + 1])
            .Select(run => (run.Key, Bytes: run.Value.Length))
            .TakeWhile(run => TimeIn(run.Key) < order.ExpiresBefore || TimeIn(run.Key) > order.Time + ClockToleranceMs)
            .Take(MaxExpiredRuns).ToList();
        if (old.Count == 0)
            return false;
        old.ForEach(run => state.Delete(run.Key));
        var last = BinaryPrimitives.ReadInt64BigEndian(old[^1].Key.AsSpan(1));
        state.Put([Reach], Numbers(last, reach.Last, reach.Bytes - old.Sum(run => (long)run.Bytes)));
        state.Put([Expired], Numbers(last));
        return old.Count == MaxExpiredRuns;
    }

    private static long TimeIn(byte[] key) => key.Length > 1 + sizeof(long) ? BinaryPrimitives.ReadInt64LittleEndian(key.AsSpan(^8)) : 0;

    /// <summary>Removes old runs of entries. A run is removed as a whole, and the newest one always stays.</summary>
    private static OrderReach Forget(IStateSpace state, OrderReach reach, long kept, long keptBytes)
    {
        var gone = new List<byte[]>();
        foreach (var (key, run) in state.Scan(KeyOf(reach.Forgotten + 1), [Runs + 1]))
        {
            var last = BinaryPrimitives.ReadInt64BigEndian(key.AsSpan(1));
            if (last == reach.Last || (last > reach.Last - kept && reach.Bytes <= keptBytes))
                break;
            gone.Add(key);
            reach = reach with { Forgotten = last, Bytes = reach.Bytes - run.Length };
        }

        foreach (var key in gone)
            state.Delete(key);
        return reach;
    }

    private static OrderReach ReachOf(IStateReader state) => state.Get([Reach]) is { } bytes ? new OrderReach(Number(bytes, 0), Number(bytes, 1), Number(bytes, 2)) : default;

    private static (long Incarnation, long Last) LastOf(IStateReader state, NodeId node) => state.Get(KeyOf(node)) is { } bytes ? (Number(bytes, 0), Number(bytes, 1)) : default;

    private static OrderCommand Read(ReadOnlySpan<byte> command)
    {
        try
        {
            return OrderCodec.ReadCommand(command.ToArray());
        }
        catch (MalformedException e)
        {
            throw new CommandRejectedException(e.Message);
        }
    }

    private static byte[] KeyOf(NodeId node) => [Nodes, .. System.Text.Encoding.ASCII.GetBytes(node.Value)];

    // The place is big-endian, so that keys have the order of the places.
    private static byte[] KeyOf(long place)
    {
        var key = new byte[9];
        key[0] = Runs;
        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(1), place);
        return key;
    }

    private static byte[] Numbers(params ReadOnlySpan<long> numbers)
    {
        var bytes = new byte[8 * numbers.Length];
        for (var i = 0; i < numbers.Length; i++)
            BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(8 * i), numbers[i]);
        return bytes;
    }

    private static long Number(byte[] bytes, int index) => BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(8 * index));

    /// <summary>The extent of the order: the last place that was removed, the last place that was given, and the bytes of the runs that are kept.</summary>
    private readonly record struct OrderReach(long Forgotten, long Last, long Bytes);
}
