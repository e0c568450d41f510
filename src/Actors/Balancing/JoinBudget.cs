namespace Actors.Balancing;

/// <summary>How many nodes may join groups at a time, for each of the two placers. The rest of the disks is for requests.</summary>
internal readonly record struct JoinBudget(int Shards, int Groups)
{
    private const int Smallest = 4;

    /// <summary>Divides the budget of a cluster by the numbers of shards and other groups. A kind that exists gets at least one.</summary>
    public static JoinBudget Of(int nodes, int shards, int groups)
    {
        var all = Math.Max(Smallest, nodes / 2);
        if (shards == 0 || groups == 0)
            return new JoinBudget(all, all);        // only one placer has work
        var share = Math.Clamp(all * groups / (shards + groups), 1, all - 1);
        return new JoinBudget(all - share, share);
    }
}
