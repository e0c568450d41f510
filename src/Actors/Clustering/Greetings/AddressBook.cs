using Actors.Membership;

namespace Actors.Clustering;

/// <summary>
/// The addresses of the other nodes, from the root and from greetings. So all addresses may change while the root is down.
/// </summary>
internal sealed class AddressBook(LocalRoot local, ClusterSettings settings)
{
    private readonly SortedDictionary<NodeId, NodeCard> _heard = [];
    private readonly SortedDictionary<NodeId, string> _placed = [];

    /// <summary>The other nodes with a known address, without their details.</summary>
    public IEnumerable<NodeCard> Cards => local.Copy.Nodes.Keys.Union(_heard.Keys).Where(node => node != local.Card.Name).Select(Best)
        .OfType<NodeCard>().Where(card => card.Address.Length > 0)
        .Select(card => card.WithoutDetails());

    /// <summary>Notes a card. Returns true when it is of a start that was not known.</summary>
    /// <param name="isOwnWord">True when the node itself has sent it. A new folder counts then, whatever its clock says.</param>
    public bool Hear(NodeCard card, bool isOwnWord)
    {
        var isNews = _heard.TryGetValue(card.Name, out var known)
            ? card.Start > known.Start || (isOwnWord && card.Incarnation != known.Incarnation)
            : _heard.Count < 2 * RootRules.MaxNodes;
        if (isNews)
            _heard[card.Name] = card;
        return isNews;
    }

    /// <summary>Notes the card of a process that was admitted at a new address. It counts even if a later start was heard.</summary>
    public void Move(NodeCard card)
    {
        _heard[card.Name] = card;
        Publish();
    }

    /// <summary>Tells the network about changed addresses. Those in the settings stay.</summary>
    public void Publish()
    {
        foreach (var card in _heard.Values.Where(card => local.Copy.IsRemoved(card.Incarnation)).ToList())
            _heard.Remove(card.Name);
        var present = Cards.Where(card => !settings.Listed.Contains(card.Name) && card.Address != local.Card.Address)
            .ToDictionary(card => card.Name, card => card.Address);
        foreach (var node in _placed.Keys.Union(present.Keys).ToList())
        {
            var address = present.GetValueOrDefault(node);
            if (address != _placed.GetValueOrDefault(node))
                settings.Network.Place(node, address);
            if (address is null)
                _placed.Remove(node);
            else
                _placed[node] = address;
        }
    }

    // Another folder takes the address of a name when the root has recorded it, or cannot record it.
    public NodeCard? Best(NodeId name)
    {
        var (heard, recorded) = (_heard.GetValueOrDefault(name), local.Copy.Node(name));
        if (recorded is null or { State: NodeState.Removed } or { Card.Address: "" })
            return heard;
        var isLater = heard is not null && (heard.Incarnation == recorded.Card.Incarnation
            ? heard.Start > recorded.Card.Start
            : !local.IsCurrent && !recorded.Former.Contains(heard.Incarnation));
        return isLater ? heard : recorded.Card;
    }
}
