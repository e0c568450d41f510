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
    private readonly Dictionary<RequestId, FirstAsk> _firstAsks = [];
    private readonly HashSet<RequestId> _usedReceipts = [];
    private readonly Dictionary<RequestId, int> _skippedAliases = [];
    private RequestId? _swappedKind;

    /// <summary>True when an ask of this run has got the receipt of another one. Nothing of this run may count then.</summary>
    public bool HaveSwapped => _swappedKind is not null;

    /// <summary>Set when an ask may or may not repeat an earlier one. The handler fails with it, even if it catches it.</summary>
    public InvalidOperationException? Mismatch { get; private set; }

    public static InvalidOperationException Swapped() => new("the asks of this handler have changed their order, so it runs again");

    /// <summary>Sets the token that derives from the payload, and the alias that derives from the number of the ask.</summary>
    /// <exception cref="InvalidOperationException">The asks have swapped, or do not match.</exception>
    public void Assign(EntityRequest ask, string target)
    {
        lock (_lock)
        {
            if (HaveSwapped)
                throw Swapped();
            if (Mismatch is not null)
                throw new InvalidOperationException(Mismatch.Message);
            var samePayload = Prefix(target, ask.Payload.Span, type: []);
            ask.Id = Numbered(samePayload, Count(samePayload));

            var sameKind = PrefixOfKind(ask, target);
            var kind = RequestId.OfToken(sameKind);
            var number = _skippedAliases.GetValueOrDefault(kind) + Count(sameKind);
            ask.Alias = Numbered(sameKind, number);
            _firstAsks.TryAdd(kind, new FirstAsk(ask.Id, ask.Alias.Value));
            if (number == 1)
                ask.SecondAlias = Numbered(sameKind, 2);
            else
                ask.First = _firstAsks[kind];
        }
    }

    /// <summary>False when another ask of this run has got the same receipt.</summary>
    /// <param name="receipt">The token of the ask that has stored it.</param>
    public bool TryUse(RequestId receipt, EntityRequest ask, string target)
    {
        lock (_lock)
        {
            if (_usedReceipts.Add(receipt))
                return true;
            _swappedKind = RequestId.OfToken(PrefixOfKind(ask, target));
            return false;
        }
    }

    public InvalidOperationException NoteMismatch(string target, string type) => Mismatch = new InvalidOperationException(
        $"{entity} runs a handler again, and a {type} to {target} differs from its earlier ones: give each of several such asks a token");

    /// <summary>The tokens for the next run, in which the asks that have swapped pass over the alias of the earlier one.</summary>
    public AskTokens ForNextRun()
    {
        var next = new AskTokens(entity, request);
        lock (_lock)
        {
            foreach (var (kind, skipped) in _skippedAliases)
                next._skippedAliases[kind] = skipped;
            if (_swappedKind is { } swapped)
                next._skippedAliases[swapped] = _skippedAliases.GetValueOrDefault(swapped) + 1;
        }

        return next;
    }

    private static RequestId Numbered(byte[] prefix, int number)
    {
        var token = new ByteWriter();
        token.Raw(prefix);
        token.Int32(number);
        return RequestId.OfToken(token.Written);
    }

    // No payload begins with the empty block, so an alias never equals a token.
    private byte[] PrefixOfKind(EntityRequest ask, string target) => Prefix(target, payload: [], MessageCodec.TypeOf(ask.Payload).Span);

    private byte[] Prefix(string target, ReadOnlySpan<byte> payload, ReadOnlySpan<byte> type)
    {
        var token = new ByteWriter();
        token.Raw(request.Encode());
        token.Text(entity);
        token.Text(target);
        token.Block(payload);
        token.Raw(type);
        return token.ToArray();
    }

    private int Count(byte[] prefix)
    {
        var alike = RequestId.OfToken(prefix);
        return _counts[alike] = _counts.GetValueOrDefault(alike) + 1;
    }
}
