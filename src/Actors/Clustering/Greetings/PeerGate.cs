using System.Collections.Concurrent;
using Actors.Membership;

namespace Actors.Clustering;

/// <summary>Holds back this process's messages to the nodes that have not admitted it. Only greetings to an address pass.</summary>
/// <remarks>The sender must do that, because the messages of a clone's replicas look like those of its original.</remarks>
internal sealed class PeerGate
{
    private readonly ConcurrentDictionary<(NodeId Node, string Address), bool> _verdicts = [];
    private readonly ConcurrentDictionary<string, bool> _barred = [];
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
        network.Restrict(MaySend);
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
        _network.Restrict(MaySend);
        return true;
    }

    public bool IsBarred(string address) => _barred.ContainsKey(address);

    /// <summary>Holds back the messages to a process that this node refuses, or ends that.</summary>
    public void Bar(string address, bool isBarred)
    {
        if (isBarred ? _barred.TryAdd(address, true) : _barred.TryRemove(address, out _))
            _network.Restrict(MaySend);
    }

    /// <summary>Holds back all messages until the process ends.</summary>
    public void Shut()
    {
        _isShut = true;
        _network.Restrict(MaySend);
    }

    private bool MaySend(NodeId node, string address) => IsOpen(node, address) && !IsBarred(address);
}
