using System.Security.Cryptography;
using System.Text;
using Actors.Membership;

namespace Actors.Broadcast;

/// <summary>The links of one run of a member. A link proves which member sent a message.</summary>
/// <remarks>
/// Each run signs a new Diffie-Hellman key. Two runs derive an HMAC key for each direction from their shared secret. So a recorded message is worthless for
/// another receiver, in the other direction, in another group, and after a restart of either side. On its own link it is a duplicate, which does no harm.
/// </remarks>
internal sealed class AuthenticatedLinks
{
    public const int TagBytes = HMACSHA256.HashSizeInBytes;

    private const int MaxKeyBytes = 1024;

    private readonly IMemberKeys _keys;
    private readonly IKeyExchange _exchange;
    private readonly Dictionary<NodeId, Link> _links = [];

    public AuthenticatedLinks(GroupId group, ParticipantId own, IMemberKeys keys)
    {
        (_keys, _exchange) = (keys, keys.BeginExchange());
        var unsigned = new LinkOffer(group, own, false, _exchange.PublicKey, default);
        Offer = unsigned with { Signature = keys.Sign(SignedPart(unsigned)) };
    }

    /// <summary>The offer of this run.</summary>
    public LinkOffer Offer { get; }

    /// <summary>The offer that the link to <paramref name="node"/> was made from. Null without a link.</summary>
    public LinkOffer? OfferOf(NodeId node) => _links.GetValueOrDefault(node)?.Offer;

    public bool IsGenuine(LinkOffer offer) => offer.PublicKey.Length <= MaxKeyBytes && _keys.Verify(offer.From.Node, SignedPart(offer), offer.Signature.Span);

    /// <summary>Replaces the link to the member that made the offer. False when the offer is forged, or its key is unusable.</summary>
    public bool Accept(LinkOffer offer)
    {
        if (!IsGenuine(offer) || _exchange.Agree(offer.PublicKey.Span) is not { } secret)
            return false;
        _links[offer.From.Node] = new Link(offer with { Asks = false }, KeyOf(secret, Offer.From, offer.From), KeyOf(secret, offer.From, Offer.From));
        return true;
    }

    /// <summary>Puts <paramref name="content"/> into an envelope for one member. Null without a link.</summary>
    public Authenticated? Seal(NodeId to, ReadOnlyMemory<byte> content) =>
        _links.TryGetValue(to, out var link) ? new Authenticated(Offer.Group, Offer.From, content, HMACSHA256.HashData(link.Sending, content.Span)) : null;

    /// <summary>The message in an envelope. Null unless the run that the message names has sent it to this run.</summary>
    public BroadcastMessage? Open(Authenticated envelope)
    {
        if (!_links.TryGetValue(envelope.From.Node, out var link))
            return null;
        Span<byte> tag = stackalloc byte[TagBytes];
        HMACSHA256.HashData(link.Receiving, envelope.Content.Span, tag);
        if (!CryptographicOperations.FixedTimeEquals(tag, envelope.Tag.Span))
            return null;
        return envelope.Read() is { } message && message.From == link.Offer.From ? message : null;
    }

    private static byte[] SignedPart(LinkOffer offer) => [.. Encoding.UTF8.GetBytes($"actors link offer {offer.Group} {offer.From} "), .. offer.PublicKey.Span];

    private byte[] KeyOf(byte[] secret, ParticipantId from, ParticipantId to) => HMACSHA256.HashData(secret, Encoding.UTF8.GetBytes($"actors link {Offer.Group} {from} {to}"));

    private sealed record Link(LinkOffer Offer, byte[] Sending, byte[] Receiving);
}
