namespace Actors.Cluster.Tests.Failover;

/// <summary>The nodes and the load of an <see cref="AccountsCluster"/>.</summary>
internal sealed record AccountsSetup
{
    private const int Port = 4051;

    /// <summary>The nodes with disks. They have the first numbers.</summary>
    public int Nodes { get; init; } = 3;

    public int ClientNodes { get; init; }

    public bool HasFastFailover { get; init; } = true;

    /// <summary>More HOCON for all processes.</summary>
    public string Settings { get; init; } = "";

    /// <summary>Whether the application uses the repeating <c>Ask</c>.</summary>
    public bool Repeats { get; init; }

    public TimeSpan AskTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The pause between two requests of a customer, and between two looks at the cluster.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>The longest wait for one step of a test.</summary>
    public TimeSpan Limit { get; init; } = TimeSpan.FromSeconds(120);

    public string SettingsOf(int node)
    {
        var own = node <= Nodes
            ? $$"""
                actors { node = n{{node}}, data-directory = n{{node}}, initial-nodes = {{List(each => $"n{each}")}} }
                actors { address = "{{AddressOf(node)}}", http.port = {{AccountsNode.ApiPort}} }
                """
            : $$"""
                akka.remote.dot-netty.tcp { hostname = "{{Network.Address(node)}}", port = {{Port}} }
                akka.cluster.seed-nodes = {{List(each => $"akka.tcp://bank@{AddressOf(each)}")}}
                """;
        return $$"""
            actors { cluster = bank, insecure = on, seeds = {{List(AddressOf)}} }
            akka.log-dead-letters = off
            akka.cluster.split-brain-resolver.stable-after = 7 s
            akka.cluster.sharding {     # so that a restarted node has its share of the shards soon
              rebalance-interval = 1 s
              least-shard-allocation-strategy { rebalance-absolute-limit = {{Account.Shards}}, rebalance-relative-limit = 1.0 }
            }
            {{own}}
            {{Settings}}
            """;
    }

    private static string AddressOf(int node) => $"{Network.Address(node)}:{Port}";

    private string List(Func<int, string> item) => $"[{string.Join(", ", Enumerable.Range(1, Nodes).Select(node => $"\"{item(node)}\""))}]";
}
