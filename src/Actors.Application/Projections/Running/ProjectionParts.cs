using System.Collections.Frozen;
using Actors.Hosting.Projections;
using Actors.Replication;
using Actors.Typed;
using Akka.Event;
using Akka.Persistence.Query;

namespace Actors.Persistence.Projections;

internal delegate IReadOnlyList<EventEnvelope> DecodeEvent(StoredEvent stored, ReadOnlyMemory<byte> content, Offset offset);

/// <summary>Finds those among some persistence ids whose events the projection never gets.</summary>
internal delegate ValueTask<IReadOnlySet<string>> FindForeignIds(JournalGroups journal, IEnumerable<string> persistenceIds);

/// <summary>All that a projection uses of its node. A simulation gives it its own clock, and runs it on one thread.</summary>
internal sealed record ProjectionParts
{
    public static readonly FindForeignIds ReadsAll = (_, _) => new(FrozenSet<string>.Empty);

    public required string Name { get; init; }

    public required string Node { get; init; }

    public required Source Source { get; init; }

    public required ProjectionSettings Settings { get; init; }

    /// <summary>The group with the <see cref="ProjectionControl"/>.</summary>
    public required IReplicatedGroup Control { get; init; }

    public required IProjectionTarget Target { get; init; }

    public required Task<JournalGroups> Journal { get; init; }

    /// <inheritdoc cref="PluginData.FindAsync"/>
    public required Func<ValueTask<JournalGroups?>> FindJournal { get; init; }

    public required Func<IReplicatedGroup, JournalNews> NewsOf { get; init; }

    public required DecodeEvent Decode { get; init; }

    public FindForeignIds FindForeignAsync { get; init; } = ReadsAll;

    /// <summary>Says why an unreadable event must not be skipped now, or gives null.</summary>
    public Func<PendingEvent, string?> SkipObstacle { get; init; } = _ => null;

    public required TimeProvider Time { get; init; }

    public required Random Random { get; init; }

    public ILoggingAdapter Log { get; init; } = NoLogger.Instance;

    /// <summary>The journal's setting <c>keep-deleted-events</c>.</summary>
    public required TimeSpan KeepsDeletedEventsFor { get; init; }

    public ProjectionShape Shape => new(Source.ToString(), Settings.Slices);

    public async Task<ControlReply> TellAsync(ControlRequest request)
    {
        UntracedWork.Begin();
        return await new TypedGroup<ControlRequest, ControlReply>(Control).SubmitAsync(request).ConfigureAwait(false);
    }

    public Task<ControlReply> AskAsync(ControlRequest query) => new TypedGroup<ControlRequest, ControlReply>(Control).QueryAsync(query);

    public Task<PollAnswer> PollAsync(ControlRequest.Beat beat) =>
        new TypedGroup<ControlRequest, ControlReply>(Control).QueryAsync(new Poll(Name, beat), ReadMode.Barrier);

    /// <summary>Ends early at the stop. A cancelled <c>Task.Delay</c> would continue on another thread.</summary>
    public async Task PauseAsync(TimeSpan pause, CancellationToken stop) =>
        await new TaskCompletionSource().Task.WaitAsync(pause, Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
