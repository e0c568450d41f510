using Actors.Calls;
using Actors.Hosting.Clients;
using Actors.Hosting.Connections;
using Actors.Persistence;
using Akka.Remote.Transport;

namespace Actors.Gateways;

/// <summary>The entities with a name, or a topic.</summary>
internal readonly record struct GatewayTarget(string Name, bool IsTopic = false);

/// <summary>The client's end of the connection to one node. The router's lock guards its properties.</summary>
internal sealed class GatewayLink : IGatewayEnd
{
    private const int LateTurns = 4;

    private readonly GatewayRouter _router;
    private readonly AssociationHandle _connection;

    public GatewayLink(GatewayRouter router, AssociationHandle connection)
    {
        _router = router;
        _connection = connection;
        (connection as StreamAssociation)?.LateTurns = LateTurns;
    }

    public GatewayOffer Offer { get; set; } = new();

    public bool IsClosed { get; set; }

    public bool Has(GatewayTarget target) => target.IsTopic ? Offer.Topics.Contains(target.Name) : Offer.Regions.ContainsKey(target.Name);

    /// <summary>Null when the frame is on its way.</summary>
    public CallRefusal? Write(CallFrame frame)
    {
        if (_connection.Write(GatewayPort.Wrap(frame.Encode().Written)))
            return null;
        return _connection is StreamAssociation { IsFull: true }
            ? new CallRefusal("the queue to a node is full: send fewer calls at a time", IsOverload: true)
            : new CallRefusal("the connection to a node has closed");
    }

    public void Receive(ReadOnlyMemory<byte> frame)
    {
        var read = CallFrame.Read(frame);
        if (read.Kind is FrameKind.Offer)
            _router.OnOffer(this, GatewayOffer.Decode(read.Payload));
        else if (read.Kind is FrameKind.Reply or FrameKind.Refusal)
            _router.OnAnswer(this, read);
    }

    public void OnClosed() => _router.OnClosed(this);
}
