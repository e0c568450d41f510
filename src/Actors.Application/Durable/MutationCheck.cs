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

/// <summary>In tests and in development, finds a handler that changes a mutable state itself. A restart would lose that change.</summary>
internal sealed class MutationCheck(Func<object, ReadOnlyMemory<byte>> encode)
{
    /// <summary>Each check writes the whole state, so the checks end when it is larger.</summary>
    private const int MaxBytes = 8 << 10;

    private ReadOnlyMemory<byte> _last;

    public void Note(object state)
    {
        if (_last.Length <= MaxBytes)
            _last = encode(state);
    }

    public void RequireUnchanged(object state)
    {
        if (_last.Length <= MaxBytes && !encode(state).Span.SequenceEqual(_last.Span))
            throw new InvalidOperationException("the handler has changed State itself: call Record, and change the state in Apply");
    }
}
