using System.Runtime.CompilerServices;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Hosting.NamedTypes;

/// <summary>Remembers the objects that lack a member of their JSON. Nothing may be stored from such an event or request.</summary>
internal sealed class PartialReads
{
    private readonly ConditionalWeakTable<object, string> _reasons = [];
    private volatile bool _hasAny;

    /// <summary>Null in a process without a history of releases.</summary>
    public ILaterMembers? LaterMembers { get; set; }

    public void Note(object value, ReadOnlySpan<byte> json)
    {
        if (LaterMembers?.WhyPartial(value.GetType(), json) is not { } why)
            return;
        _reasons.AddOrUpdate(value, why);
        _hasAny = true;
    }

    /// <exception cref="OperationFailedException">The value must wait for a node with a later release.</exception>
    public void RequireWhole(object value)
    {
        if (!_hasAny || !_reasons.TryGetValue(value, out var why))
            return;
        LaterMembers!.NoteWait(why);
        throw new OperationFailedException(Outcome.Unavailable, why);
    }
}
