using Actors.Replication.Backlog;
using Actors.Replication.Operations;
using Actors.Timing;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>A batch may end after each of its parts. Its reply then tells the sender how many were taken.</summary>
/// <param name="Calls">How often the part calls the application.</param>
/// <param name="BytesAfter">The bytes of the batch that follow the part.</param>
internal readonly record struct BatchPart(int Calls, int BytesAfter);

/// <summary>A state machine with a command that is a batch.</summary>
internal interface ITakesBatches
{
    /// <summary>Null for any other command.</summary>
    /// <exception cref="MalformedException">The bytes are no whole batch.</exception>
    List<BatchPart>? PartsOf(ReadOnlyMemory<byte> command);
}

/// <summary>Bounds a batch of timers, messages or events by the time that the last ones took.</summary>
/// <remarks>
/// Each replica must finish a committed entry, so the leader cuts the batch before it appends. This is for a class that runs on every
/// replica. With <see cref="LookAhead"/>, the leader runs the batch itself until the time is over.
/// </remarks>
internal sealed class BatchSizer(IStateMachine machine, Applier applier, IClock clock)
{
    /// <summary>Clients and heartbeats wait so long for a batch, and then for the end of its running call.</summary>
    public static readonly TimeSpan TimeBudget = TimeSpan.FromMilliseconds(50);

    /// <summary>The next calls may be slower. So the limit grows only by this factor, and falls by it each second.</summary>
    private const int Growth = 4;

    /// <summary>After such a pause, the last batches say nothing about the next one.</summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    private readonly bool _hasApplicationCode = StateGuard.HasApplicationCode(machine);
    private int _provenCalls = Growth;
    private TimeSpan _provenAt;
    private TimeSpan _appliedAt;

    private int Limit
    {
        get
        {
            var now = clock.Elapsed;
            var first = Math.Min(_provenCalls, Growth);
            if (now - _appliedAt > LongestPause)
                return first;
            var unprovenSeconds = Math.Floor((now - _provenAt).TotalSeconds);
            return Math.Max(first, (int)(_provenCalls / Math.Pow(Growth, unprovenSeconds)));
        }
    }

    /// <summary>The parts of a batch that fit the budget, and at least one. Any other request stays whole.</summary>
    public ReadOnlyMemory<byte> Cut(EntryKind kind, ReadOnlyMemory<byte> payload)
    {
        if (PartsOf(kind, payload) is not { } parts)
            return payload;
        var limit = Limit;
        var calls = 0;
        var end = payload.Length;
        foreach (var part in parts)
        {
            var isOverLimit = part.Calls > 0 && calls + part.Calls > limit;
            if (isOverLimit && calls > 0)
                return payload[..end];
            calls += part.Calls;
            end = payload.Length - part.BytesAfter;
        }

        return payload;
    }

    /// <summary>0 for an entry that is no batch, or needs no sizing.</summary>
    public int CallsIn(in LogEntry entry) => PartsOf(entry.Kind, entry.Payload)?.Sum(part => part.Calls) ?? 0;

    public void OnApplied(int calls, TimeSpan took)
    {
        var fitting = took > TimeSpan.Zero ? calls * (TimeBudget / took) : double.MaxValue;
        var proven = (int)Math.Clamp(fitting, 1, calls * Growth);
        var limit = Limit;
        _appliedAt = clock.Elapsed;
        var wasTooSmallToTell = proven < limit && fitting >= limit;
        if (wasTooSmallToTell)
            return;
        _provenCalls = proven;
        _provenAt = _appliedAt;
    }

    private static List<BatchPart> StepsOf(Operation steps)
    {
        var parts = new List<BatchPart>();
        for (var reader = new ByteReader(steps.Content); reader.Remaining > 0;)
            parts.Add(new BatchPart(BacklogStep.Read(ref reader).MayCallApplication ? 1 : 0, reader.Remaining));
        return parts;
    }

    private List<BatchPart>? PartsOf(EntryKind kind, ReadOnlyMemory<byte> payload)
    {
        if (!_hasApplicationCode || applier.OnceFrom > 0)
            return null;
        try
        {
            return kind switch
            {
                EntryKind.Command => (machine as ITakesBatches)?.PartsOf(payload),
                EntryKind.Operation when Operation.KindOf(payload.Span) is OperationKind.BacklogSteps => StepsOf(Operation.Decode(payload)),
                _ => null,
            };
        }
        catch (MalformedException)
        {
            return null;        // the applier refuses it
        }
    }
}
