using Actors.Calls;
using Actors.Flow;
using Actors.Hosting.Clients;
using Actors.Hosting.Connections;
using Actors.Persistence;
using Akka.Remote.Transport;

namespace Actors.ThinClients;

internal enum TargetKind
{
    Entities,
    Topic,
    Index,
}

/// <param name="Name">That of the entities or the topic, or the signature of the index.</param>
internal readonly record struct GatewayTarget(string Name, TargetKind Kind = TargetKind.Entities)
{
    public string WhyMissing => Kind switch
    {
        TargetKind.Entities => $"no node has '{Name}': use the name from AddEntity",
        TargetKind.Topic => $"no node has '{Name}': use the name from AddTopic",
        _ => $"no node has the index '{Name[..Name.LastIndexOf('#')]}' with these members: use the record of the nodes",
    };
}

/// <summary>The client's end of the connection to one node. The router's lock guards its properties.</summary>
internal sealed class GatewayLink : IGatewayEnd, IFlowOutput
{
    public static readonly CallRefusal Full = new("the queue to a node is full: send fewer calls at a time", IsOverload: true);

    private const int LateTurns = 4;

    private readonly GatewayRouter _router;
    private readonly AssociationHandle _connection;

    public GatewayLink(GatewayRouter router, AssociationHandle connection)
    {
        _router = router;
        _connection = connection;
        (connection as StreamAssociation)?.LateTurns = LateTurns;
        Flow = router.NewFlow(this);
    }

    public FlowControl Flow { get; }

    /// <summary>Ended calls give their credit back, although their requests may still wait here.</summary>
    public bool IsFull => _connection is StreamAssociation { IsFull: true };

    public GatewayOffer Offer { get; set; } = new();

    public bool IsClosed { get; set; }

    public bool Has(GatewayTarget target) => target.Kind switch
    {
        TargetKind.Entities => Offer.Regions.ContainsKey(target.Name),
        TargetKind.Topic => Offer.Topics.Contains(target.Name),
        _ => Offer.Indexes.Contains(target.Name),
    };

    public bool Write(CallFrame frame) => StreamAssociation.Enqueue(_connection, GatewayPort.Wrap(frame.Encode().Written));

    public void Refuse(IOpenCall call, CallRefusal refusal) => _router.OnRefused(call, refusal);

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
