using System.Collections.Immutable;
using System.Reflection;
using Akka.Actor;
using Akka.Cluster;
using Akka.DistributedData;

namespace Actors.Persistence.Failover;

/// <summary>Repeats a write of a coordinator's state in Distributed Data, because Akka sends it only once.</summary>
/// <remarks>
/// In a small cluster, the coordinator waits for all members, and gives no shard a home until then. A cut loses the write, and so does
/// a member that has only just joined. Each loss would cost <c>updating-state-timeout</c>. A replica merges a write, so twice is harmless.
/// </remarks>
internal static class StateWriteRepeater
{
    private const string KeySuffix = "CoordinatorState";
    private const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private static readonly Type? Writer = typeof(IKey).Assembly.GetType("Akka.DistributedData.WriteAggregator");
    private static readonly FieldInfo? Key = Writer?.GetField("_key", Private);
    private static readonly FieldInfo? Write = Writer?.GetField("_write", Private);
    private static readonly FieldInfo? Remaining = Writer?.GetField("Remaining", Private);

    public static bool IsPossible { get; } = Key is not null && Write is not null && Remaining?.FieldType == typeof(IImmutableSet<Address>);

    public static void StartIfWriter(ActorBase actor, ActorCell cell)
    {
        var key = IsPossible && actor.GetType() == Writer ? Key!.GetValue(actor) as IKey : null;
        if (key?.Id.EndsWith(KeySuffix, StringComparison.Ordinal) is true)
            _ = RunAsync(actor, cell);
    }

    // Both fields hold immutable values, so any thread may read them.
    private static async Task RunAsync(ActorBase writer, ActorCell cell)
    {
        var cluster = Cluster.Get(cell.System);
        for (var wait = Interval; ; wait += Interval)       // silence may mean overload
        {
            await Task.Delay(wait).ConfigureAwait(false);
            if (cell.IsTerminated)
                return;
            var silent = (IImmutableSet<Address>)Remaining!.GetValue(writer)!;
            var hasLostMember = !silent.IsSubsetOf(cluster.State.Members.Select(member => member.Address));
            if (hasLostMember)
            {
                cell.Self.Tell(ReceiveTimeout.Instance, ActorRefs.NoSender);      // the coordinator writes again, to the present members
                return;
            }

            foreach (var address in silent)
                cell.System.ActorSelection(cell.Parent.Path.ToStringWithAddress(address)).Tell(Write!.GetValue(writer), cell.Self);
        }
    }
}
