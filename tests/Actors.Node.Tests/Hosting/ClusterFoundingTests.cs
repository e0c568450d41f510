using Actors.Hosting.Joining;
using Actors.Membership;
using CsCheck;

namespace Actors.Tests.HostingTests;

public sealed class ClusterFoundingTests
{
    private static readonly Gen<(int Nodes, int Seed)> Clusters = Gen.Select(Gen.Int[1, 7], Gen.Int[0, int.MaxValue]);

    [Fact, Gate]
    public void Any_majority_of_restarted_nodes_forms_one_cluster() => Clusters.Sample((nodes, seed) =>
    {
        var there = (nodes / 2) + 1 + new Random(seed).Next((nodes + 1) / 2);
        var world = new World(nodes, seed, there);

        world.Run(TimeSpan.FromMinutes(2));

        Assert.Single(world.Foundings);
        Assert.Single(world.Clusters);
        Assert.DoesNotContain("", world.Clusters);
        Assert.Equal(0, world.Restarts);
    });

    [Fact, Gate]
    public void A_minority_of_restarted_nodes_founds_no_cluster() => Clusters.Where(c => c.Nodes > 1).Sample((nodes, seed) =>
    {
        var world = new World(nodes, seed, there: nodes / 2);

        world.Run(TimeSpan.FromMinutes(2));

        Assert.Empty(world.Foundings);
    });

    /// <summary>Each founder has a majority of the votes, and a vote lasts longer than the answers of a founder count.</summary>
    [Fact, Gate]
    public void Two_clusters_are_never_founded_within_the_time_of_a_vote() => Clusters.Sample((nodes, seed) =>
    {
        var random = new Random(seed);
        var world = new World(nodes, seed, there: nodes, loss: random.NextDouble(), joins: random.NextDouble());

        world.Run(TimeSpan.FromMinutes(2));

        foreach (var (first, second) in world.Foundings.Zip(world.Foundings.Skip(1)))
            Assert.True(second - first >= ClusterFounding.VoteLasts - ClusterFounding.AnswerCounts, $"founded at {first} and at {second}");
    });

    [Theory]
    [InlineData("", true)]
    [InlineData("old", false)]
    public void A_restarted_node_with_a_majority_hears_the_last_answer_before_it_founds_a_cluster(string clusterOfLast, bool founds)
    {
        NodeId[] nodes = [new("n1"), new("n2"), new("n3")];
        var now = TimeSpan.Zero;
        var founding = new ClusterFounding(nodes[0], nodes, isNew: false, now, World.Silence);
        founding.Ask("", now);

        founding.Hear(new JoinAnswer(nodes[1], now, "", IsVote: true));
        Assert.Equal(JoinStep.Wait, founding.Next("", now));
        founding.Hear(new JoinAnswer(nodes[2], now, clusterOfLast, IsVote: false));

        Assert.Equal(founds ? JoinStep.Found : JoinStep.Wait, founding.Next("", now));
    }

    [Fact]
    public void The_first_node_founds_a_new_cluster_alone_if_no_other_answers()
    {
        var world = new World(nodes: 3, seed: 1, there: 1, isNew: true);

        world.Run(World.Silence + TimeSpan.FromSeconds(2));

        Assert.Single(world.Foundings);
    }

    [Fact, Gate]
    public void The_other_nodes_of_a_new_cluster_wait_for_the_first() => Clusters.Where(c => c.Nodes > 1).Sample((nodes, seed) =>
    {
        var world = new World(nodes, seed, there: nodes - 1, isNew: true, withFirst: false);

        world.Run(TimeSpan.FromMinutes(1));

        Assert.Empty(world.Foundings);
    });

    [Fact, Gate]
    public void A_node_leaves_its_cluster_when_most_nodes_are_in_another_one() => Clusters.Where(c => c.Nodes > 2).Sample((nodes, seed) =>
    {
        var world = new World(nodes, seed, there: nodes);
        world.Put(nodes - 1, "theirs");
        world.PutLast("its own");

        world.Run(TimeSpan.FromMinutes(1));

        Assert.Equal(["theirs"], world.Clusters);
        Assert.Equal(1, world.Restarts);
        Assert.Empty(world.Foundings);
    });

    [Theory]
    [InlineData("unknown", 60, 60)]
    [InlineData("unknown", 4, 10)]
    [InlineData("former", 60, 70)]
    public void A_node_leaves_at_once_unless_it_is_new_or_has_known_the_oldest_of_the_others(string theirs, int heardAt, int leavesAt)
    {
        NodeId[] nodes = [new("n1"), new("n2"), new("n3")];
        var founding = new ClusterFounding(nodes[0], nodes, isNew: false, TimeSpan.Zero, World.Silence);

        var first = Enumerable.Range(0, 100).First(second =>
        {
            var now = TimeSpan.FromSeconds(second);
            founding.See(second < heardAt ? ["former", "own"] : ["own"], now);
            foreach (var other in second < heardAt ? [] : nodes[1..])
                founding.Hear(new JoinAnswer(other, now, theirs, IsVote: false));
            return founding.Next("own", now) is JoinStep.Leave;
        });

        Assert.Equal(leavesAt, first);
    }

    [Fact]
    public void A_founder_leaves_at_once_when_the_others_are_in_another_cluster()
    {
        NodeId[] nodes = [new("n1"), new("n2"), new("n3")];
        var (founding, now) = (new ClusterFounding(nodes[0], nodes, isNew: true, TimeSpan.Zero, World.Silence), World.Silence);
        founding.Ask("", now);
        Assert.Equal(JoinStep.Found, founding.Next("", now));

        founding.See(["own"], now);
        founding.Hear(new JoinAnswer(nodes[1], now, "theirs", IsVote: false));
        Assert.Equal(JoinStep.Wait, founding.Next("own", now));
        founding.Hear(new JoinAnswer(nodes[2], now, "theirs", IsVote: false));

        Assert.Equal(JoinStep.Leave, founding.Next("own", now));
    }

    /// <summary>Nodes in virtual time with a simple model of Akka.Cluster: a node without a cluster joins that of another node.</summary>
    private sealed class World
    {
        public static readonly TimeSpan Silence = TimeSpan.FromSeconds(2);
        private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(50);

        private readonly Random _random;
        private readonly double _loss;
        private readonly double _joins;
        private readonly NodeId[] _all;
        private readonly List<Node> _nodes;
        private readonly List<(TimeSpan At, NodeId To, JoinMessage Message)> _sent = [];
        private TimeSpan _now;

        public World(int nodes, int seed, int there, double loss = 0, double joins = 1, bool isNew = false, bool withFirst = true)
        {
            _random = new Random(seed);
            (_loss, _joins) = (loss, joins);
            _all = [.. Enumerable.Range(1, nodes).Select(n => new NodeId($"n{n}"))];
            var present = isNew ? _all.Skip(withFirst ? 0 : 1).Take(there) : Shuffled().Take(there);
            _nodes = [.. present.Select(id => new Node(id, isNew, isNew ? default : TimeSpan.FromSeconds(20 * _random.NextDouble())))];
        }

        public List<TimeSpan> Foundings { get; } = [];

        public int Restarts { get; private set; }

        public HashSet<string> Clusters => [.. _nodes.Select(node => node.Cluster)];

        public void Put(int count, string cluster) => _nodes.Take(count).ToList().ForEach(node => node.Cluster = cluster);

        public void PutLast(string cluster) => _nodes[^1].Cluster = cluster;

        public void Run(TimeSpan time)
        {
            for (var end = _now + time; _now < end; _now += Step)
            {
                foreach (var node in _nodes.Where(node => node.Start <= _now))
                    Live(node);
            }
        }

        private NodeId[] Shuffled()
        {
            var ids = (NodeId[])_all.Clone();
            _random.Shuffle(ids);
            return ids;
        }

        private void Live(Node node)
        {
            node.Founding ??= new ClusterFounding(node.Id, _all, node.IsNew, _now, Silence);
            foreach (var arrived in _sent.Where(m => m.To == node.Id && m.At <= _now).ToList())
            {
                _sent.Remove(arrived);
                if (arrived.Message is JoinQuestion question)
                    Send(question.From, node.Founding.Answer(question, node.Cluster, _now));
                else
                    node.Founding.Hear((JoinAnswer)arrived.Message);
            }

            if (node.NextTick <= _now)
            {
                node.NextTick = _now + TimeSpan.FromSeconds(1);
                if (node.Cluster.Length == 0 && _random.NextDouble() < _joins && _nodes.Find(other => other.Start <= _now && other.Cluster.Length > 0) is { } member)
                    node.Cluster = member.Cluster;
                var question = node.Founding.Ask(node.Cluster, _now);
                foreach (var other in _all.Where(other => other != node.Id))
                    Send(other, question);
            }

            Act(node);
        }

        private void Act(Node node)
        {
            switch (node.Founding!.Next(node.Cluster, _now))
            {
                case JoinStep.Found:
                    Foundings.Add(_now);
                    node.Cluster = $"{node.Id} at {_now}";
                    break;
                case JoinStep.Leave:
                    Restarts++;
                    (node.Founding, node.Cluster) = (null, "");
                    break;
            }
        }

        private void Send(NodeId to, JoinMessage message)
        {
            if (_random.NextDouble() >= _loss)
                _sent.Add((_now + TimeSpan.FromMilliseconds(_random.Next(500)), to, message));
        }

        private sealed class Node(NodeId id, bool isNew, TimeSpan start)
        {
            public NodeId Id { get; } = id;

            public bool IsNew { get; } = isNew;

            public TimeSpan Start { get; } = start;

            public ClusterFounding? Founding { get; set; }

            public string Cluster { get; set; } = "";

            public TimeSpan NextTick { get; set; }
        }
    }
}
