using Actors.Persistence.EntityStore;
using Actors.Wire;

namespace Actors.EntityRuntime;

/// <summary>Gives the asks of one handler the same tokens in each of its runs. The README has the rules.</summary>
/// <param name="entity">Such as <c>Cart 'ann'</c>.</param>
/// <param name="request">The same in each run of the handler.</param>
internal sealed class AskTokens(string entity, RequestId request)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<RequestId, int> _counts = [];
    private readonly HashSet<RequestId> _usedReceipts = [];
    private readonly HashSet<string> _unnumberedTargets = [];

    /// <summary>True when an ask of this run has got the receipt of another one. Nothing of this run may count then.</summary>
    public bool HaveSwapped { get; private set; }

    public static InvalidOperationException Swapped() => new("the asks of this handler have changed their order, so it runs again");

    /// <summary>Sets the token that derives from the payload, and the alias that derives from the number of the ask.</summary>
    /// <exception cref="InvalidOperationException">The asks have swapped.</exception>
    public void Assign(EntityRequest ask, string target)
    {
        lock (_lock)
        {
            if (HaveSwapped)
                throw Swapped();
            ask.Id = NextToken(target, ask.Payload.Span);

            // No payload begins with the empty block, so an alias never equals a token.
            if (!_unnumberedTargets.Contains(target))
                ask.Alias = NextToken(target, payload: [], MessageCodec.TypeOf(ask.Payload).Span);
        }
    }

    /// <summary>False when another ask of this run has got the same receipt.</summary>
    /// <param name="receipt">The token of the ask that has stored it.</param>
    public bool TryUse(RequestId receipt, string target)
    {
        lock (_lock)
        {
            if (_usedReceipts.Add(receipt))
                return true;
            _unnumberedTargets.Add(target);
            HaveSwapped = true;
            return false;
        }
    }

    /// <summary>The tokens for the next run, in which the asks that have swapped get no alias.</summary>
    public AskTokens ForNextRun()
    {
        var next = new AskTokens(entity, request);
        lock (_lock)
            next._unnumberedTargets.UnionWith(_unnumberedTargets);
        return next;
    }

    private RequestId NextToken(string target, ReadOnlySpan<byte> payload, ReadOnlySpan<byte> type = default)
    {
        var token = new ByteWriter();
        token.Raw(request.Encode());
        token.Text(entity);
        token.Text(target);
        token.Block(payload);
        token.Raw(type);
        var alike = RequestId.OfToken(token.Written);
        var number = _counts.GetValueOrDefault(alike) + 1;
        _counts[alike] = number;
        token.Int32(number);
        return RequestId.OfToken(token.Written);
    }
}
