using System.Collections.Concurrent;
using Actors.Membership;

namespace Actors.Clustering;

/// <summary>Holds back this process's messages to the nodes that have not admitted it. Only greetings to an address pass.</summary>
/// <remarks>The sender must do that, because the messages of a clone's replicas look like those of its original.</remarks>
internal sealed class PeerGate
{
    private readonly ConcurrentDictionary<(NodeId Node, string Address), bool> _verdicts = [];
    private readonly NodeId _self;
    private readonly IMemberNetwork _network;
    private readonly bool _hasMoved;
    private volatile bool _isShut;

    /// <param name="hasMoved">False for a folder that has only had one address. It sends until a node objects.</param>
    public PeerGate(NodeId self, IMemberNetwork network, bool hasMoved)
    {
        _self = self;
        _network = network;
        _hasMoved = hasMoved;
        network.Restrict(IsOpen);
    }

    public bool IsShut => _isShut;

    public bool IsOpen(NodeId node, string address) =>
        node == _self || (!_isShut && _verdicts.GetValueOrDefault((node, address), !_hasMoved));

    /// <summary>Notes the verdict of a node. Returns true when it is news.</summary>
    public bool Set(NodeCard peer, bool isAdmitted)
    {
        if (IsOpen(peer.Name, peer.Address) == isAdmitted)
            return false;
        foreach (var former in _verdicts.Keys.Where(key => key.Node == peer.Name && key.Address != _network.AddressOf(key.Node)))
            _verdicts.TryRemove(former, out _);
        _verdicts[(peer.Name, peer.Address)] = isAdmitted;
        _network.Restrict(IsOpen);
        return true;
    }

    /// <summary>Holds back all messages until the process ends.</summary>
    public void Shut()
    {
        _isShut = true;
        _network.Restrict(IsOpen);
    }
}
