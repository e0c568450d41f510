using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster;
using Akka.DistributedData;
using static Actors.Wire.AkkaInternals;

namespace Actors.Persistence.Failover;

/// <summary>Repeats a write of a coordinator's state in Distributed Data, because Akka sends it only once.</summary>
/// <remarks>
/// In a small cluster, the coordinator waits for all members, and gives no shard a home until then. A cut loses the write, and so does
/// a member that has only just joined. Each loss would cost <c>updating-state-timeout</c>. A replica merges a write, so twice is harmless.
/// </remarks>
internal static class StateWriteRepeater
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    public static void StartIfWriter(ActorBase actor, ActorCell cell)
    {
        var key = StateWrites.Use.IsComplete && actor.GetType() == StateWrites.Writer ? StateWrites.Key!.GetValue(actor) as IKey : null;
        if (key?.Id.EndsWith(StateWrites.KeySuffix, StringComparison.Ordinal) is true)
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
            var silent = (IImmutableSet<Address>)StateWrites.Remaining!.GetValue(writer)!;
            var hasLostMember = !silent.IsSubsetOf(cluster.State.Members.Select(member => member.Address));
            if (hasLostMember)
            {
                cell.Self.Tell(ReceiveTimeout.Instance, ActorRefs.NoSender);      // the coordinator writes again, to the present members
                return;
            }

            var write = StateWrites.Write!.GetValue(writer);
            foreach (var address in silent)
                cell.System.ActorSelection(cell.Parent.Path.ToStringWithAddress(address)).Tell(write, cell.Self);
        }
    }
}
