using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Reflection;
using System.Runtime.Serialization;
using System.Text;
using Actors.Hosting;
using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Timing;
using Actors.Typed;
using Actors.Wire;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace Actors.Durable;

/// <summary>What the asks of a handler inherit from its request.</summary>
/// <param name="entity">Such as <c>Cart 'ann'</c>.</param>
/// <param name="request">The same in each run of the handler.</param>
/// <param name="callers">The entities that wait for this one.</param>
internal sealed class CallOrigin(string entity, RequestId request, IReadOnlyList<string> callers)
{
    private ConcurrentDictionary<RequestId, int>? _asked;

    /// <exception cref="InvalidOperationException">The target waits for this entity.</exception>
    public List<string> CallersOf(string target)
    {
        List<string> all = [.. callers, entity];
        return all.Contains(target)
            ? throw new InvalidOperationException($"a cycle of asks: {string.Join(" asks ", all)} asks {target}: use Send for one of them")
            : all;
    }

    /// <summary>Equal asks are numbered apart from all others, because parallel tasks may ask in any order.</summary>
    public RequestId TokenFor(string target, ReadOnlySpan<byte> payload)
    {
        var token = new ByteWriter();
        token.Raw(request.Encode());
        token.Text(entity);
        token.Text(target);
        token.Block(payload);
        token.Int32(LazyInitializer.EnsureInitialized(ref _asked).AddOrUpdate(RequestId.OfToken(token.Written), 1, (_, asks) => asks + 1));
        return RequestId.OfToken(token.Written);
    }
}
