using Actors.Membership;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>Tells a client where to fetch a large answer. It is the payload of a refusal.</summary>
/// <param name="Via">The node to ask. It is the holder, and keeps the layout that the last release reads.</param>
internal readonly record struct AnswerOffer(NodeId Holder, NodeId Via, UInt128 Id, int Length)
{
    /// <summary>Null for any other result, and when a released relay has passed the offer on: it cannot read a request for parts.</summary>
    public static AnswerOffer? In(in Applied result, NodeId sender)
    {
        if (result.Outcome is not Outcome.TooLarge || result.Payload.IsEmpty)
            return null;
        try
        {
            var r = new ByteReader(result.Payload);
            var offer = new AnswerOffer(Fields.ReadNode(ref r), Fields.ReadNode(ref r), r.UInt128(), r.Int32());
            return offer.Via == sender && offer.Length is > 0 and <= LargeAnswer.MaxBytes ? offer : null;
        }
        catch (MalformedException)
        {
            return null;
        }
    }

    public Applied ToResult(long index)
    {
        var w = new ByteWriter();
        w.Text(Holder.Value);
        w.Text(Via.Value);
        w.UInt128(Id);
        w.Int32(Length);
        var reason = $"the answer of {Length} bytes does not fit one message: ask for less";
        return new Applied(Outcome.TooLarge, w.ToArray(), index, reason);
    }
}
