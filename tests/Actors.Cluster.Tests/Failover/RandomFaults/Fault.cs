namespace Actors.Cluster.Tests.Failover.RandomFaults;

internal enum FaultKind
{
    Kill,
    Freeze,
    Cut,

    /// <summary>Only the link between two nodes.</summary>
    CutLink,
}

/// <param name="AimsAtRebalance">True when it should begin just before the coordinator moves a shard.</param>
internal sealed record Fault(FaultKind Kind, int[] Nodes, TimeSpan Length, bool AimsAtRebalance = false)
{
    public static Fault Next(Random random, int nodeCount)
    {
        var kind = random.GetItems(Enum.GetValues<FaultKind>(), 1)[0];
        int[] nodes = [.. Enumerable.Range(1, nodeCount)];
        random.Shuffle(nodes);
        var hitsTwo = kind is FaultKind.CutLink || random.Next(3) == 0;
        var restartsAtOnce = kind is FaultKind.Kill && random.Next(3) == 0;
        var length = restartsAtOnce ? TimeSpan.Zero : TimeSpan.FromMilliseconds(random.Next(2_000, 15_001));
        return new Fault(kind, [.. nodes.Take(hitsTwo ? 2 : 1).Order()], length, AimsAtRebalance: random.Next(4) == 0);
    }

    /// <summary>Returns when the fault has healed.</summary>
    public async Task StrikeAsync(Network network, ShopNode[] all)
    {
        var victims = Array.ConvertAll(Nodes, number => all[number - 1]);
        (Action Begin, Action Heal) steps = Kind switch
        {
            FaultKind.Kill => (Each(node => node.Kill()), Each(node => node.Release())),
            FaultKind.Freeze => (Each(node => node.Send(Signal.Stop)), Each(node => node.Send(Signal.Continue))),
            FaultKind.Cut => (Each(node => network.Cut(node.Number)), Each(node => network.Heal(node.Number))),
            _ => (() => network.CutLink(Nodes[0], Nodes[1]), () => network.HealLink(Nodes[0], Nodes[1])),
        };
        steps.Begin();
        await Task.Delay(Length);
        steps.Heal();

        Action Each(Action<ShopNode> step) => () => Array.ForEach(victims, step);
    }

    public override string ToString()
    {
        var nodes = string.Join('+', Nodes.Select(node => $"n{node}"));
        return $"{Kind} {nodes} for {Length.TotalSeconds:f1} s{(AimsAtRebalance ? " at a rebalance" : "")}";
    }
}
