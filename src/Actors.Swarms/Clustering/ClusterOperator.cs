using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Swarms;

/// <summary>Maintains a cluster at random, and often does the wrong thing. Each method runs the simulation while it waits.</summary>
/// <remarks>A disk is destroyed only while all groups are whole, because no replication survives the loss of most copies.</remarks>
internal sealed class ClusterOperator(
    SimCluster cluster, ClusterRules rules, ClusterCreations creations, ClusterReleases releases, SeededRandom random)
{
    private const int MostNodes = 6;
    private const string Retired = "a node was decommissioned";
    private const string RetiredDead = "a dead node was decommissioned";
    private const string Refused = "an order was refused";
    private const string Wiped = "a node got a new disk";
    private const string Lost = "a machine was lost";
    private const string Moved = "all addresses changed";
    private const string OldImage = "a node started from an old image";
    private const string RootLost = "a loss of the root was accepted";
    private const string Returned = "a decommissioned machine started again";
    private const string Twice = "two processes had one name";
    private const string Stranded = "a loss was accepted for a view of one or two";
    private const string CloneRefused = "a clone was refused";
    private const string CloneQuorum = "clones formed a quorum of their own";

    public static readonly string[] Events =
        [Retired, RetiredDead, Refused, Wiped, Lost, Moved, OldImage, RootLost, Returned, Twice, Stranded, CloneRefused, CloneQuorum];

    /// <summary>The addresses that nodes get. There are few, so that they are used again.</summary>
    public static readonly NodeId[] Machines = SimSettings.Names(9);

    private readonly List<SimMember> _leaving = [];
    private readonly List<SimMember> _lost = [];
    private readonly List<SimMember> _doomed = [];      // these run, but their folders may be refused at any time
    private (SimMember Of, SortedTable[] Disk)? _image;
    private (SimMember Of, SortedTable[] Disk)? _removed;

    /// <summary>Called before a loss is accepted that may cost a group acknowledged writes.</summary>
    public event Action<GroupId>? LosesWrites;

    /// <summary>The nodes that have lost a data folder.</summary>
    private HashSet<NodeId> Damaged { get; } = [];

    private Simulation Simulation => cluster.Simulation;

    private List<SimMember> On => [.. cluster.Members.Where(member => member is { IsOn: true, Settings.IsStranger: false })];

    private List<SimMember> Staying => [.. On.Except(_leaving).Where(member => !cluster.Root.IsLeaving(member.Name))];

    /// <summary>Chooses what this operator does, so that each seed has another mix.</summary>
    public List<Action> DrawHabits()
    {
        Action[] all =
        [
            Add, Decommission, Wipe, Lose, DeclareDeadWrongly, UseImage, MoveAll, MoveOne, LoseRoot, RemoveCopy, Split, StopInOrder,
            StartRemoved, StartTwice, CreateOrDelete, CreateOrDelete, Release, Release,
        ];
        return [.. all.Where(_ => random.Chance(0.5)).DefaultIfEmpty(Decommission)];
    }

    /// <summary>Continues the work that was begun. Returns what is left of it, or null.</summary>
    public string? Tend()
    {
        foreach (var member in On.Where(member => member.Machine.IsUp && member.Machine.Disk.HasFailed))
            member.Start();
        foreach (var member in On.Where(member => member is { IsUp: true, Local.Refusal: not null }).Except(_leaving))
        {
            if (!_doomed.Remove(member))
                Simulation.Fail("A Stop Removes No Node", member.Local.Refusal!);
            member.StartEmpty();
        }

        // Groups with members and a census wait for a word about a lost machine.
        var root = cluster.Root;
        var awaited = root.Groups.Values.Where(group => group.Placing is Placing.Members).SelectMany(group => group.Nodes)
            .Concat(root.Cluster.IsSettled ? [] : root.Awaited);
        _leaving.AddRange([.. _lost.Where(member => awaited.Contains(member.Name) || cluster.Settings.HasAgreedViews).Except(_leaving)]);
        _leaving.AddRange([.. On.Where(member => root.Node(member.Name)?.State is NodeState.Draining).Except(_leaving)]);    // a late order
        _leaving.ToList().ForEach(Pursue);
        foreach (var group in root.Groups.Values.Where(group => group.Origin is GroupOrigin.Lost))
            AcceptLoss(group.Group);        // it is new, but a census with a dead node cannot know that
        while (Staying.Count < GroupSettings.DefaultCopies)
            AddNode();
        return _leaving is [var next, ..] ? $"{next} is {root.Node(next.Name)?.State}" : null;
    }

    /// <summary>Restarts all nodes at other addresses. A second cluster takes some of the former ones.</summary>
    public void MoveAll()
    {
        var images = cluster.Members.Where(member => member.IsOn).ToList().ConvertAll(member => (member, member.TakeImage()));
        foreach (var (member, image) in images)
            member.StartFrom(image, FreeAddress());
        Simulation.Reached(Moved);
    }

    /// <summary>Wipes an initial node at about the time at which the cluster gets its id.</summary>
    public void WipeFounder()
    {
        var end = Simulation.Now + Seconds(10);
        while (Simulation.Now < end && !On.Exists(member => member.HasNewFormat))
            Simulation.RunFor(Seconds(0.01));
        Simulation.RunFor(Seconds(random.Chance(0.5) ? 0.2 : 2));
        var founder = random.Chance(0.5) ? cluster["n1"] : Any(On);
        Damaged.Add(founder.Name);
        founder.StartEmpty();
    }

    /// <summary>Removes a copy of a group of three, and destroys another one before it is replaced. The cluster must be whole.</summary>
    public void StrandGroup()
    {
        var groups = cluster.Root.Groups.Values.Where(each => each is { Placing: Placing.Copies or Placing.Shard, Nodes.Count: 3 });
        if (groups.ToList() is not [_, ..] fit || !BecomesWhole())
            return;
        var group = Any(fit);
        var nodes = group.Nodes.OrderBy(_ => random.Next()).ToList();
        if (!Order($"remove {nodes[0]} from {group.Group}", at => at.Admin.RemoveAsync(group.Group.Name, nodes[0])))
            return;
        var victim = cluster[nodes[1].Value];
        Damaged.Add(victim.Name);
        if (random.Chance(0.5))
            Lose(victim);
        else
            victim.StartEmpty();
    }

    /// <summary>Runs clones of some machines for a while, often behind a firewall at first.</summary>
    /// <remarks>The cluster must be whole and without faults, because the clone of a silent node counts as that node.</remarks>
    public void CloneMachines()
    {
        var originals = On.FindAll(_ => random.Chance(0.7));
        var machines = originals.Select((_, index) => cluster.MachineAt($"clone{index}").Id).ToList();
        var firewall = random.Chance(0.5) ? Simulation.Network.Partition(machines) : null;
        var clones = cluster.Clone(originals, machines.ConvertAll(machine => machine.Value));
        rules.Clones.UnionWith(machines);
        Simulation.RunFor(Seconds(12));
        if (clones.Exists(clone => clone.Local.IsRegistered))
            Simulation.Reached(CloneQuorum);
        clones.FindAll(_ => random.Chance(0.3)).ForEach(clone => clone.Start());
        firewall?.End();
        Simulation.RunFor(Seconds(8));
        if (clones.Exists(clone => clone.Refusal is not null))
            Simulation.Reached(CloneRefused);
        clones.ForEach(clone => clone.Stop());
    }

    /// <summary>Accepts the loss of the first stuck group, but only for a view of one or two in which a disk was destroyed.</summary>
    /// <remarks>Any other group must recover by itself.</remarks>
    public void FollowStatus()
    {
        var report = cluster.Await(Any([.. cluster.Running]).Admin.ExamineAsync());
        var stranded = report.Replicas.Where(each => each.Members.Count <= 2 && each.Members.Any(Damaged.Contains))
            .ToLookup(replica => replica.Group);
        var stuck = report.Troubles.Where(each => each.MayNeedLoss || each.HasAllWrites);
        if (stuck.FirstOrDefault(each => stranded.Contains(each.Group)) is not { Group: var group })
            return;

        // Each member of a view of two has all acknowledged writes.
        var named = stranded[group].Where(each => each.Members.Contains(each.Node));
        if (named.All(each => each.Role is ReplicaRole.Joining or ReplicaRole.Learner or ReplicaRole.Outside))
            LosesWrites?.Invoke(group);
        if (AcceptLoss(group))
            Simulation.Reached(Stranded);
    }

    /// <summary>Tries to delete the groups that a release has removed. Returns null when none is left.</summary>
    public string? DeleteRetired()
    {
        if (!releases.HasLeftovers)
            return null;
        _leaving.AddRange([.. _lost.Except(_leaving)]);     // a lost machine cannot say what its program lacks
        Order("delete what is retired", releases.DeleteAsync);
        return "a removed group is not deleted";
    }

    private void Pursue(SimMember member)
    {
        var (record, isGone) = (cluster.Root.Node(member.Name), !member.IsOn || member.Refusal is not null);
        if (record is { State: NodeState.Removed })
        {
            Simulation.Reached(record.IsDead ? RetiredDead : Retired);
            _removed = member.IsOn ? (member, member.TakeImage()) : _removed;
            foreach (var list in (List<SimMember>[])[_leaving, _lost, _doomed])
                list.Remove(member);
            _image = _image?.Of == member ? null : _image;
        }
        else if (record is null && !member.IsOn)
        {
            _leaving.Remove(member);
        }
        else if (record is not { IsLeaving: true } || (isGone && !record.IsDead))
        {
            if (isGone)
                member.Stop();
            OrderOut(member, isGone);
        }
    }

    private void Add()
    {
        if (On.Count < MostNodes)
            AddNode();
    }

    // Some new names sort before all others.
    private SimMember AddNode() => cluster.Add(
        $"{(random.Chance(0.5) ? 'a' : 'x')}{cluster.Members.Count}", cluster.Settings with { Zone = $"z{random.Next(3)}" }, FreeAddress());

    private void Decommission()
    {
        if (_leaving.Count < 2)
            _leaving.Add(Any(Staying));
    }

    private void Wipe()
    {
        if (Victim(Any([.. Staying, .. On.Intersect(_leaving)])) is not { } member)
            return;
        member.StartEmpty(random.Chance(0.5) ? FreeAddress() : null);
        Simulation.Reached(Wiped);
    }

    private void Lose()
    {
        if (Victim(Any([.. Staying, .. On.Intersect(_leaving)])) is { } member)
            Lose(member);
    }

    private void Lose(SimMember member)
    {
        Damaged.Add(member.Name);
        member.Stop();
        (random.Chance(0.5) || _leaving.Contains(member) ? _lost : _leaving).Add(member);
        Simulation.Reached(Lost);
    }

    private void DeclareDeadWrongly()
    {
        if (Victim(Any(Staying)) is not { } member)
            return;
        var cut = random.Chance(0.8) ? Simulation.Network.Isolate(member.Machine.Id) : null;
        _doomed.Add(member);
        _leaving.Add(member);
        OrderOut(member, isDead: true);
        Simulation.After(Seconds(15), () => cut?.End());
    }

    // The image is of a new node that holds no member yet.
    private void UseImage()
    {
        if (_image is null && On.Count < MostNodes)
        {
            var added = AddNode();
            Simulation.RunFor(Seconds(0.3));
            var disk = added.TakeImage();
            var isMember = cluster.Root.Groups.Keys.Any(group => !new LogOnDisk(added.Machine, new GroupKeys(group)).Member.IsNone);
            _image = isMember ? null : (added, disk);
            added.Start();
            Simulation.RunFor(Seconds(10));
        }

        if (_image is var (member, image) && Staying.Contains(member) && !Damaged.Contains(member.Name) && Victim(member) is not null)
        {
            _image = null;
            _doomed.Add(member);
            member.StartFrom(image);
            Simulation.Reached(OldImage);
        }
    }

    // The folder is refused, and its name then returns with an empty disk.
    private void StartRemoved()
    {
        if (_removed is not var (member, disk))
            return;
        _removed = null;
        _doomed.Add(member);
        member.StartFrom(disk, FreeAddress());
        Simulation.Reached(Returned);
    }

    // While the first process is cut off, the second one takes its name. In the end the operator keeps the first.
    private void StartTwice()
    {
        if (Victim(Any(Staying)) is not { } member)
            return;
        var second = cluster.Add(member.Name.Value, member.Settings, FreeAddress());
        var cut = Simulation.Network.Isolate(member.Machine.Id);
        Simulation.RunFor(Seconds(6));
        cut.End();
        Simulation.RunFor(Seconds(4));
        second.Stop();
        Simulation.RunFor(Seconds(2));
        member.Start();
        Simulation.Reached(Twice);
    }

    private void MoveOne()
    {
        var member = Any(On);
        var former = member.Machine.Id.Value;
        member.StartFrom(member.TakeImage(), FreeAddress());
        if (member.Machine.Id.Value != former && cluster.Members.LastOrDefault(each => each.Settings.IsStranger) is { } stranger)
            stranger.StartFrom(stranger.TakeImage(), former);
    }

    // One replica of the root falls behind. Then all fall silent, the root continues from that one, and the others return.
    private void LoseRoot()
    {
        var root = ReservedGroups.Root;
        if (!BecomesWhole() || Staying.FindAll(each => cluster.Root.Group(root)?.Nodes.Contains(each.Name) is true) is not [_, ..] holders)
            return;
        var survivor = Any(holders);
        Simulation.Network.Drops = (to, message) => to == survivor.Machine.Id && IsBetweenRootReplicas(message);
        if (random.Chance(0.3) && Any(Staying) is var gone && gone != survivor)
            Lose(gone);
        else
            Any<Action>([Add, Split, RemoveCopy, CreateOrDelete])();
        Simulation.RunFor(Seconds(5));
        Simulation.Network.Drops = (_, message) => IsBetweenRootReplicas(message);
        Simulation.RunFor(TimeSpan.FromSeconds(4));
        if (AcceptLoss(root, survivor.Name))
            Simulation.Reached(RootLost);
        Simulation.Network.Drops = null;

        // Idle groups wake when they miss the beats of a node.
        bool IsBetweenRootReplicas(object message) => message is NodeBeat || (message is ReplicaMessage m && m.Group == root);
    }

    private bool AcceptLoss(GroupId group, NodeId? from = null) => Order($"accept the loss of {group} {from}", async at =>
        await at.Admin.AcceptLossAsync(await at.Admin.PlanLossAsync(group.Name, from).ConfigureAwait(false)).ConfigureAwait(false));

    private void RemoveCopy()
    {
        var groups = cluster.Root.Groups.Values.Where(group => group is { Placing: Placing.Copies or Placing.Shard, Nodes.Count: > 0 })
            .ToList();
        if (groups.Count > 0 && Any(groups) is var group && Any(group.Nodes) is var node)
            Order($"remove {node} from {group.Group}", at => at.Admin.RemoveAsync(group.Group, node));
    }

    private void Split()
    {
        if (cluster.Root.Groups.Values.Where(group => group.Placing is Placing.Shard).ToList() is { Count: 1 or 2 } shards)
            Order("split a shard", at => at.Admin.SplitAsync(Any(shards).Group));
    }

    private void CreateOrDelete() => Order("create or delete", at => creations.ToggleAsync(at, isForced: random.Chance(0.3)));

    // Some releases follow each other, so that a group is added, removed and brought back within one run.
    private void Release()
    {
        for (var count = 1 + random.Next(3); count > 0 && (releases.HasLeftovers || BecomesWhole()); count--)
        {
            releases.RollOut(() =>
            {
                Simulation.RunFor(Seconds(1.5));
                if (random.Chance(0.1))
                    DeleteRetired();
            });
            Simulation.RunFor(TimeSpan.FromSeconds(3) + Seconds(5));
            if (random.Chance(0.4))
                DeleteRetired();
        }
    }

    private void StopInOrder()
    {
        var stopped = cluster.Running.Where(_ => random.Chance(0.4)).ToList();
        stopped.ForEach(member => member.Node.Replicas.Tell(PrepareToStop.Instance, Akka.Actor.ActorRefs.NoSender));
        Simulation.RunFor(Seconds(1));
        stopped.ForEach(member => member.Stop());
        Simulation.RunFor(Seconds(12));
        stopped.ForEach(member => member.Start());
    }

    /// <summary>The node, if the cluster can lose its disk now.</summary>
    private SimMember? Victim(SimMember member)
    {
        if (!BecomesWhole())
            return null;
        Damaged.Add(member.Name);
        return member;
    }

    private bool BecomesWhole()
    {
        for (var tries = 0; tries < 4 && _doomed.Count == 0 && !releases.HasLeftovers; tries++, Simulation.RunFor(Seconds(2)))
        {
            if (new ClusterHealth(cluster).Weakness() is null && cluster.Root.Groups.Values.All(group => group.Nodes.Count > 2))
                return true;
        }

        return false;
    }

    private void OrderOut(SimMember member, bool isDead)
    {
        rules.Ordered.Add(member.Name);
        Order($"decommission {member}{(isDead ? " --dead" : "")}", at => at.Admin.DecommissionAsync([member.Name], isDead));
    }

    /// <summary>Gives an order at any node. True when it has ended well. Otherwise it may still take effect.</summary>
    private bool Order(string what, Func<SimMember, Task> order)
    {
        if (cluster.Running.ToList() is not [_, ..] running)
            return false;
        try
        {
            var at = Any(running);
            Simulation.Note($"operator at {at}: {what}");
            if (order(at) is var task && cluster.Ends(task, TimeSpan.FromSeconds(4)))
                task.GetAwaiter().GetResult();
            return task.IsCompleted;
        }
        catch (Exception e) when (e is OperationFailedException or KeyNotFoundException)
        {
            Simulation.Note($"operator: {e.Message}");
            Simulation.Reached(Refused);
            return false;
        }
    }

    private string FreeAddress() => Any([.. SimSettings.Names(2 * Machines.Length)
        .Where(machine => cluster.At(machine) is null).OrderBy(machine => machine.Value.Length).Take(3)]).Value;

    private TimeSpan Seconds(double most) => TimeSpan.FromSeconds(most * random.NextDouble());

    private T Any<T>(IReadOnlyList<T> items) => items[random.Next(items.Count)];
}
