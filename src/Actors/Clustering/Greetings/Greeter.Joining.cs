using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Storage;
using Akka.Actor;
using Akka.Event;

namespace Actors.Clustering;

// A node without an id asks its seeds for one, or draws it at the first start.
internal sealed partial class Greeter
{
    private readonly FirstStart _first;
    private readonly bool _hadData;
    private long _trustsFrom;       // answers to earlier greetings may have an id that its founder has forgotten
    private bool _isAgreeing;       // the id is on its way to the disk
    private string? _whyKeptOut;

    /// <summary>The nodes that a first start or an upgrade waits for, and whether they answer. Call it in <see cref="RunAsync"/>.</summary>
    public IReadOnlyList<(NodeId Name, bool IsUp)> AwaitedNodes() =>
        [.. _first.Awaited.Nodes.Select(node => (node, _first.HasHeard(node, Now)))];

    /// <summary>Ends the waiting for these nodes, unless the cluster has its id. Call it in <see cref="RunAsync"/>.</summary>
    public void DeclareDead(IReadOnlyCollection<NodeId> nodes)
    {
        if (_local.Identity is not null)
            return;
        if (!_local.IsReleased)
            throw GroupOperator.Refused($"{_local.Condition}: start all initial nodes, or change actors.initial-nodes");
        if (nodes.Except(_first.Awaited.Nodes).Except(_first.Awaited.Dead).ToList() is [var unknown, ..])
            throw new KeyNotFoundException($"the cluster has no node '{unknown}': it has {string.Join(", ", _first.Awaited.Nodes)}");
        _first.Add([], nodes);
        Save();
    }

    private string? WhyOtherId() => _local.Identity?.Id is { } own && _settings.Id is { } wanted && own != wanted
        ? $"actors.cluster-id = {ClusterIdentity.TextOf(wanted)}, but the data folder belongs to cluster {ClusterIdentity.TextOf(own)}"
        : null;

    private int TickWithoutId()
    {
        if (_local.Refusal is not null || _isAgreeing)
            return 0;
        _first.Ask(_number + 1, Now);
        var awaited = _first.Awaited.Nodes;
        var addresses = Seeds.Union(_book.Cards.Where(card => awaited.Contains(card.Name)).Select(card => card.Address)).ToList();
        addresses.ForEach(address => Search(address));
        if (_local.IsReleased)
            AskSilentNodes(awaited);
        DrawIfDue();
        return addresses.Count;
    }

    private void AskSilentNodes(IEnumerable<NodeId> awaited)
    {
        var groups = _local.Replicas.Keys.Take(3).ToList();
        foreach (var node in awaited.Where(node => !_first.HasHeard(node, Now)))
        {
            if (Network.AddressOf(node) is { } address)
                groups.ForEach(group => _releases.AskSilent(node, address, group));
        }
    }

    private Greeting AnswerWithoutId(Greeting greeting)
    {
        if (greeting.Awaited is { } awaited)
        {
            if (awaited.Nodes is [var first, ..] && first == greeting.From.Name)
                _trustsFrom = _number + 1;
            if (HearWithoutId(greeting, awaited))
                Search(greeting.From.Address);
        }
        else if (greeting.To == _node.Id || Seeds.Contains(greeting.From.Address))
        {
            Search(greeting.From.Address);      // only the answer to an own greeting is known to be fresh
        }

        return Bare with { Awaited = _first.Awaited, Others = greeting.Id == 0 ? [.. _book.Cards] : [] };
    }

    private bool HearWithoutId(Greeting other, Awaited awaited)
    {
        _first.Hear(other.From.Name, awaited);
        foreach (var card in other.Others)
            _book.Hear(card, isOwnWord: false);
        var isNews = _book.Hear(other.From, isOwnWord: true);
        if (_local.IsReleased && _settings.IsOpen)
            _book.Publish();
        return isNews;
    }

    private void OnAnswerWithoutId(Greeting answer, long number)
    {
        // An id that the root has not committed counts only for its founders, and not when the first of them has lost it.
        if (answer is { Id: var id, Cursor: 0 } && id != 0 && number < _trustsFrom)
            return;
        _first.OnAnswer(answer, number, Now);
        if (answer.Awaited is { } awaited)
        {
            HearWithoutId(answer, awaited);
            DrawIfDue();
            return;
        }

        _local.EndFounding();
        if (answer.Identity is not { } identity)
            _whyKeptOut =
                $"{answer.From.Name} does not know {_node.Id}: add it to actors.nodes on the other nodes, or give them actors.seeds";
        else if (_hadData && !identity.Founders.Contains(_node.Id))
            Refuse(identity.Dead.Contains(_node.Id) ? _admission.Decommissioned : _admission.LeftBehind);
        else if (answer.KnowsFolder)
            Refuse(_admission.OldImage);
        else if (answer.Cursor > 0 || identity.Founders.Contains(_node.Id))
            Join(identity, [answer.From, .. answer.Others]);
    }

    private void Join(ClusterIdentity identity, List<NodeCard> nodes)
    {
        if (nodes.Find(card => card.Name == _node.Id) is { } namesake)
            _admission.Compare(namesake, Now);
        if (_admission.AwaitsRival(Now) || _local.Refusal is not null || nodes[0].Name == _node.Id)
            return;
        nodes.ForEach(card => _book.Hear(card, isOwnWord: false));
        Agree(identity);
    }

    private void DrawIfDue()
    {
        if (_local is { Identity: null, Refusal: null } && !_isAgreeing
            && _first.Draw(_seeds.IsComplete ? Seeds : null, Now, _parts.Clock.UtcNow, _random) is { } identity)
        {
            Agree(identity);
        }
    }

    private void Agree(ClusterIdentity identity)
    {
        _local.EndFounding();
        try
        {
            _settings.RootBegins();
            foreach (var (group, first) in _store.FirstEntries())
                _local.Held[group] = first;
        }
        catch (StoreFailedException e)
        {
            _whyKeptOut = $"{_node.Id} cannot store the id of its cluster: {e.Message}";
            return;
        }

        _isAgreeing = true;
        _store.Put(RootStore.Identity, identity.Write);
        _store.Delete(RootStore.Awaited);
        _ = _report.TicketOf(ReservedGroups.Root);
        AfterSave(() =>
        {
            (_local.Identity, _isAgreeing) = (identity, false);
            _parts.Log.Info("{0} belongs to cluster {1}", _node.Id, ClusterIdentity.TextOf(identity.Id));
            _local.Follow(_local.Copy);
            Route();
            Enter();
            _node.Replicas.Tell(new RootChanged(null), ActorRefs.NoSender);
            TickWithId();
        });
    }
}
