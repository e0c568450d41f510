using Actors.Membership;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Clustering;

/// <summary>Decides when a node draws the id of a new cluster, or of a released one that gets its root.</summary>
/// <remarks>
/// All awaited nodes must answer in one round that they have no id and wait for the same nodes. Only the first of them by name draws it.
/// The lists in <c>actors.nodes</c> may differ, so nodes add the names that they hear, and store them before they answer. So of two nodes
/// that each come first in a list, one waits for the other.
/// </remarks>
internal sealed class FirstStart(LocalRoot local, ClusterSettings settings, RootStore store, TimeSpan start)
{
    /// <summary>How long seeds that are no initial nodes get to say that the cluster exists.</summary>
    private static readonly TimeSpan SeedPatience = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan RoundLength = TimeSpan.FromSeconds(5);

    private readonly SortedDictionary<NodeId, (Greeting Answer, long Number, TimeSpan At)> _answers = [];
    private Awaited _stored = store.Get(RootStore.Awaited, Awaited.Read) ?? new Awaited([], [], false);
    private (long First, TimeSpan At) _round = (0, start);

    /// <summary>A node that has answered with an id. No second cluster begins after that.</summary>
    public NodeId Existing { get; private set; }

    public Awaited Awaited
    {
        get
        {
            var members = local.Replicas.Values.Where(replica => replica.Leads).SelectMany(replica => replica.Nodes);
            var nodes = settings.InitialNodes.Union(AddsNames ? _stored.Nodes : [])
                .Union(local.IsReleased ? [local.Card.Name, .. settings.Listed, .. members] : []);
            return new Awaited([.. nodes.Except(_stored.Dead).Order()], _stored.Dead, local.IsReleased);
        }
    }

    public bool IsFirst => Awaited.Nodes is [var first, ..] && first == local.Card.Name;

    private bool AddsNames => !settings.NamesInitialNodes || local.IsReleased;

    public bool HasHeard(NodeId node, TimeSpan now) =>
        node == local.Card.Name || (_answers.TryGetValue(node, out var heard) && now - heard.At < RootKeeper.DownAfter);

    /// <summary>Adds the names from the list of another node.</summary>
    public void Hear(NodeId from, Awaited theirs)
    {
        if (!theirs.IsReleased && !settings.Listed.Contains(from) && !Awaited.Nodes.Contains(from))
            return;
        local.IsReleased |= theirs.IsReleased;
        Add(AddsNames ? theirs.Nodes : [], theirs.Dead);
    }

    public void Add(IEnumerable<NodeId> nodes, IEnumerable<NodeId> dead)
    {
        var next = new Awaited([.. _stored.Nodes.Union(nodes.Except(Awaited.Nodes))], [.. _stored.Dead.Union(dead).Order()], false);
        if (next.Nodes.Count + next.Dead.Count > _stored.Nodes.Count + _stored.Dead.Count)
            store.Put(RootStore.Awaited, (_stored = next).Write);
    }

    public void OnAnswer(Greeting answer, long number, TimeSpan now)
    {
        if (answer.Id != 0)
            Existing = answer.From.Name;
        else if (number >= _answers.GetValueOrDefault(answer.From.Name).Number)
            _answers[answer.From.Name] = (answer, number, now);
    }

    /// <summary>Called before the greetings that begin with this number. A long round ends, because its answers are old.</summary>
    public void Ask(long number, TimeSpan now) => _round = now - _round.At >= RoundLength ? (number, now) : _round;

    /// <summary>The identity of a new cluster; null while this node must wait.</summary>
    /// <param name="seeds">The addresses of the seeds; null while they are not all known.</param>
    public ClusterIdentity? Draw(IEnumerable<string>? seeds, TimeSpan now, DateTimeOffset time, Random random)
    {
        if (!IsFirst || settings.Id is not null || !Existing.IsNone || now - _round.At > RoundLength)
            return null;
        var awaited = Awaited;
        var round = _answers.Values.Where(heard => heard.Number >= _round.First).Select(heard => heard.Answer).ToList();
        List<NodeCard> founders = [local.Card, .. round.Where(answer => Agrees(answer, awaited)).Select(answer => answer.From)];
        var silent = seeds?.Except(round.Select(answer => answer.From.Address).Append(local.Card.Address));
        if (MissingWitnesses(node => node == local.Card.Name || round.Exists(answer => answer.From.Name == node)).Count > 0)
            return null;
        if (founders.Count < awaited.Nodes.Count || (silent?.Any() is not false && now - start < SeedPatience))
            return null;

        var usable = founders.FindAll(node => !node.IsEdge) is [_, ..] inner ? inner : founders;
        var members = Beginnings.Choose(usable, Math.Max(3, Beginnings.SystemCopies(usable.Count)), []);
        var root = RootMachine.GroupOn([], () => { });
        var first = Beginnings.FirstEntry(members, root.Commit, GroupLimits.Of(root), new Epoch(1), time);
        return new ClusterIdentity(Incarnation.Draw(random).Value, awaited.Nodes, awaited.Dead, first);
    }

    /// <summary>What this node waits for, in one line.</summary>
    public string Describe(TimeSpan now)
    {
        var awaited = Awaited;
        if (settings.Id is { } former && local.Card.Restores)
        {
            return "actors.restore-from begins a new cluster, and actors.cluster-id forbids that: remove actors.cluster-id to restore; "
                + $"if cluster {ClusterIdentity.TextOf(former)} still runs, none of its nodes has answered at the seeds";
        }

        if (settings.Id is { } id)
        {
            return $"no node of cluster {ClusterIdentity.TextOf(id)} (actors.cluster-id) has answered: check actors.seeds; "
                + "if all its disks are lost, remove actors.cluster-id to begin a new cluster";
        }

        if (awaited.Nodes.Where(node => !HasHeard(node, now)).ToList() is [_, ..] missing)
        {
            return local.IsReleased
                ? $"the upgrade of the cluster waits until {VersionNames.Own} runs on {string.Join(", ", missing)}; "
                    + "for a machine that is gone: actors nodes decommission --dead NAME"
                : $"the first start of the cluster waits for {string.Join(", ", missing)}";
        }

        if (MissingWitnesses(node => HasHeard(node, now)) is [_, ..] absent)
            return $"the first start of the cluster waits for a majority of actors.nodes: start some of {string.Join(", ", absent)}";
        var answers = awaited.Nodes.Where(_answers.ContainsKey).Select(node => _answers[node].Answer);
        return answers.FirstOrDefault(answer => answer.From.Name != local.Card.Name && !Agrees(answer, awaited)) is { } other
            ? $"actors.initial-nodes must be the same on all nodes: {local.Card.Name} has [{string.Join(", ", awaited.Nodes)}], "
                + $"and {other.From.Name} has [{string.Join(", ", other.Awaited?.Nodes ?? [])}]"
            : $"the first start of the cluster asks all seeds for up to {SeedPatience.TotalSeconds} s";
    }

    // An upgrade waits for all listed nodes anyway, except those that are declared dead.
    private List<NodeId> MissingWitnesses(Func<NodeId, bool> hasAnswered) =>
        local.IsReleased || settings.Witnesses.Count(hasAnswered) >= Quorum.Majority(settings.Witnesses.Count)
            ? []
            : [.. settings.Witnesses.Where(node => !hasAnswered(node))];

    private bool Agrees(Greeting answer, Awaited own) =>
        answer.From.Name != local.Card.Name && own.Nodes.Contains(answer.From.Name)
            && answer.Awaited?.Nodes.SequenceEqual(own.Nodes) is true;
}
