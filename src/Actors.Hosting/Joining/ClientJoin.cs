using Actors.Clustering;
using Actors.Replication;
using Akka.Actor;
using Akka.Cluster;

namespace Actors.Hosting.Joining;

/// <summary>Brings a client node into the Akka cluster of the nodes with disks. It never founds a cluster.</summary>
/// <remarks>The seeds of the settings may be names with many addresses. Akka needs the very addresses that the nodes have.</remarks>
internal static class ClientJoin
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    public static void Start(ActorSystem system, ClusterNode node, ContractGate? gate)
    {
        var cluster = Cluster.Get(system);
        node.Jobs.Start("join the nodes' Akka cluster", async stop =>
        {
            if (gate is not null)
                await gate.Opened.WaitAsync(stop).ConfigureAwait(false);
            for (List<string> asked = []; cluster.State.Members.IsEmpty; await Task.Delay(Interval, stop).ConfigureAwait(false))
            {
                var known = node.Metadata.Usable.Select(card => card.Address).ToList();
                if (known.Count > 0 && !known.SequenceEqual(asked))
                    cluster.JoinSeedNodes(known.Select(each => Address.Parse($"{cluster.SelfAddress.Protocol}://{system.Name}@{each}")));
                asked = known;
            }
        });
    }
}
