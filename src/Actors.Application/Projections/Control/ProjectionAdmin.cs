using System.Text;
using Actors.Hosting.Configuration;
using Actors.Persistence;
using Actors.Persistence.Projections;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Timing;
using Actors.Typed;
using Actors.Wire;

namespace Actors.Hosting.Projections;

/// <summary>Shows, pauses, resumes, rebuilds and deletes the projections of a cluster, and lets them skip events and gaps.</summary>
/// <remarks>
/// An order is stored at once. Its call then waits up to 5 s until the nodes follow it, and returns the status.
/// Each call throws an <see cref="OperationFailedException"/> when the group <c>projections</c> does not answer.
/// </remarks>
public sealed class ProjectionAdmin
{
    internal const string MissedEvents = "it has missed events that were deleted before it read them";
    internal const string OtherShape = "its offsets are for";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly TypedGroup<ControlRequest, ControlReply> _control;
    private readonly TimeProvider _time;
    private readonly ProjectionRoster? _roster;
    private readonly RebuildPolicy _rebuilds;

    internal ProjectionAdmin(IReplicatedGroup control, TimeProvider time, ProjectionRoster? roster = null, RebuildPolicy? rebuilds = null)
    {
        _rebuilds = rebuilds ?? RebuildPolicy.WithoutProgram;
        _control = new(control);
        _time = time;
        _roster = roster;
    }

    /// <summary>All projections that a node of the cluster has started, until they are deleted.</summary>
    public async Task<IReadOnlyList<ProjectionStatus>> ListAsync(CancellationToken cancellation = default)
    {
        var names = await NamesAsync(cancellation).ConfigureAwait(false);
        return [.. (await Task.WhenAll(names.Select(FindAsync)).ConfigureAwait(false)).OfType<ProjectionStatus>()];

        async Task<ProjectionStatus?> FindAsync(string name)
        {
            try
            {
                return await StatusAsync(name, cancellation).ConfigureAwait(false);
            }
            catch (KeyNotFoundException)
            {
                return null;        // it was deleted meanwhile
            }
        }
    }

    /// <summary>The status of one projection.</summary>
    /// <exception cref="KeyNotFoundException">No projection has this name.</exception>
    public async Task<ProjectionStatus> StatusAsync(string name, CancellationToken cancellation = default)
    {
        var record = await ReadAsync(name, cancellation).ConfigureAwait(false);

        // When the last node has died, no other one takes its slices away.
        if (record.Workers.Count > 0 && await LivingWorkersAsync(name, record, cancellation).ConfigureAwait(false) is [])
        {
            var nodes = record.AllWorkersPoll() ? record.Workers.Select(worker => worker.Node) : [""];      // or log time removes them
            foreach (var node in nodes)
                await _control.SubmitAsync(new ControlRequest.Leave(name, node), cancellation).ConfigureAwait(false);
            record = await ReadAsync(name, cancellation).ConfigureAwait(false);
        }

        return new ProjectionStatus(name, record.Shape.Source, [.. record.Slices.Select(slice => StatusOf(record, slice))]);
    }

    /// <summary>Lets a projection wait, also after restarts. A slice that is shown as paused commits nothing more.</summary>
    /// <inheritdoc cref="StatusAsync"/>
    public Task<ProjectionStatus> PauseAsync(string name, CancellationToken cancellation = default) =>
        OrderAsync(name, ProjectionOrder.Pause, cancellation);

    /// <summary>Lets a paused or stopped projection continue at its offset.</summary>
    /// <inheritdoc cref="StatusAsync"/>
    public Task<ProjectionStatus> ResumeAsync(string name, CancellationToken cancellation = default) =>
        OrderAsync(name, ProjectionOrder.Resume, cancellation);

    /// <summary>Empties the read model, and projects the events again.</summary>
    /// <remarks>
    /// It is refused for a projection that can send or emit, and for one that this node's program lacks. Call
    /// <see cref="RebuildWithMessagesAsync"/> or <see cref="RebuildWithoutMessagesAsync"/> then.
    /// </remarks>
    /// <inheritdoc cref="StatusAsync"/>
    public Task<ProjectionStatus> RebuildAsync(string name, CancellationToken cancellation = default) =>
        RebuildAsync(name, _rebuilds.PlainAsync, cancellation);

    /// <summary>Rebuilds a projection. Each event sends its messages and emits its effects again.</summary>
    /// <inheritdoc cref="StatusAsync"/>
    public Task<ProjectionStatus> RebuildWithMessagesAsync(string name, CancellationToken cancellation = default) =>
        RebuildAsync(name, _rebuilds.WithMessagesAsync, cancellation);

    /// <summary>Rebuilds a state machine. Events that it has got before send no messages and emit no effects this time.</summary>
    /// <remarks>After a <see cref="JournalMove"/>, an <see cref="AtLeastOnceProjection"/> continues with the first new event.</remarks>
    /// <inheritdoc cref="StatusAsync"/>
    public Task<ProjectionStatus> RebuildWithoutMessagesAsync(string name, CancellationToken cancellation = default) =>
        RebuildAsync(name, _rebuilds.WithoutMessagesAsync, cancellation);

    /// <summary>Lets one projection pass over one event, until its next rebuild. Its stopped slices continue.</summary>
    /// <inheritdoc cref="StatusAsync"/>
    public Task<ProjectionStatus> SkipAsync(string name, string persistenceId, long sequenceNr, CancellationToken cancellation = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(persistenceId);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(sequenceNr);
        if (Encoding.UTF8.GetByteCount(persistenceId) > JournalLimits.MaxIdBytes)
            throw new ArgumentException($"a persistence id has at most {JournalLimits.MaxIdBytes} bytes", nameof(persistenceId));
        return OrderAsync(new ControlRequest.Skip(name, new EventId(persistenceId, sequenceNr)), cancellation);
    }

    /// <summary>Lets a projection that has stopped for deleted events continue without them. A later gap stops it again.</summary>
    /// <inheritdoc cref="StatusAsync"/>
    public async Task<ProjectionStatus> AcceptGapAsync(string name, CancellationToken cancellation = default)
    {
        var record = await ReadAsync(name, cancellation).ConfigureAwait(false);
        var gaps = record.Slices.Select(slice => GapStop.AcceptanceOf(slice.StoppedBy)).OfType<EventId>().Distinct().ToList();
        if (gaps.Count == 0)
            throw GroupOperator.Refused($"projection '{name}' has not stopped for deleted events, so there is no gap to accept");
        foreach (var gap in gaps.SkipLast(1))
            await _control.SubmitAsync(new ControlRequest.Skip(name, gap), cancellation).ConfigureAwait(false);
        return await OrderAsync(new ControlRequest.Skip(name, gaps[^1]), cancellation).ConfigureAwait(false);
    }

    /// <summary>Deletes a projection that no program has any more: its offsets, and the retired group with its name.</summary>
    /// <remarks>An SQL database keeps its tables and offsets. Repeat the call if it fails half-way.</remarks>
    /// <inheritdoc cref="StatusAsync"/>
    public async Task DeleteAsync(string name, CancellationToken cancellation = default)
    {
        var roster = _roster ?? throw GroupOperator.Refused("a client node cannot delete a projection: use a node with a disk");
        var record = await ReadAsync(name, cancellation).ConfigureAwait(false);
        var workers = await LivingWorkersAsync(name, record, cancellation).ConfigureAwait(false);
        await roster.RequireRetiredAsync(name, workers, _time).WaitAsync(cancellation).ConfigureAwait(false);
        await roster.DeleteGroupAsync(name).WaitAsync(cancellation).ConfigureAwait(false);
        await _control.SubmitAsync(new ControlRequest.Delete(name), cancellation).ConfigureAwait(false);
    }

    /// <summary>What the group has of each projection. Reading it changes nothing.</summary>
    internal async Task<List<(string Name, ProjectionRecord Record)>> RecordsAsync(CancellationToken cancellation)
    {
        List<(string, ProjectionRecord)> records = [];
        foreach (var name in await NamesAsync(cancellation).ConfigureAwait(false))
        {
            if ((await _control.QueryAsync(new ControlRequest.Look(name), cancellation).ConfigureAwait(false)).Record is { } record)
                records.Add((name, record));
        }

        return records;
    }

    internal Task<ProjectionStatus> OrderAsync(string name, ProjectionOrder order, CancellationToken cancellation = default) =>
        OrderAsync(new ControlRequest.Order(name, order), cancellation);

    private async Task<ProjectionStatus> RebuildAsync(
        string name, Func<string, ProjectionRecord, Task<ControlRequest>> choose, CancellationToken cancellation)
    {
        var record = await ReadAsync(name, cancellation).ConfigureAwait(false);
        return await OrderAsync(await choose(name, record).ConfigureAwait(false), cancellation).ConfigureAwait(false);
    }

    private async Task<ProjectionStatus> OrderAsync(ControlRequest order, CancellationToken cancellation)
    {
        var name = order.Name;
        var record = await ReadAsync(name, cancellation).ConfigureAwait(false);
        if (order is not ControlRequest.Order && record.Generation == 0)
            throw GroupOperator.Refused($"projection '{name}' takes this order when all nodes have run {VersionNames.Own} together");
        await _control.SubmitAsync(order, cancellation).ConfigureAwait(false);
        for (var start = _time.GetTimestamp(); ; await Task.Delay(Pause, _time, cancellation).ConfigureAwait(false))
        {
            var status = await StatusAsync(name, cancellation).ConfigureAwait(false);
            var isFollowed = !status.Slices.Any(slice => slice.State is ProjectionState.Waiting or ProjectionState.Clearing);
            if (isFollowed || _time.GetElapsedTime(start) > ProjectionControl.Silence)
                return status;
        }
    }

    private static SliceStatus StatusOf(ProjectionRecord record, SliceRecord slice)
    {
        var (state, error) = record.TaskOf(slice) switch
        {
            _ when slice.Node.Length == 0 => (ProjectionState.Waiting, record.Workers is [.., var other]
                ? $"{OtherShape} {record.Shape}, but {other.Node} has {other.Shape}: change that back, or rebuild it"
                : "no node with this projection is up"),
            ProjectionState.Running when slice is { StoppedBy: not null, Report.Error.Length: > 0 } =>
                (ProjectionState.Stopped, slice.Report.Error),
            _ when slice.StoppedBy is { } reason => (ProjectionState.Stopped, reason),
            _ when slice.Report is { Error.Length: > 0 } failed => (ProjectionState.Retrying, failed.Error),
            var task => (slice.IsOpen || record.IsClearing ? task : ProjectionState.Waiting, slice.LastSkipped),
        };
        if (slice.HasMissedEvents && GapStop.AcceptanceOf(slice.StoppedBy) is null)
            error = error.Length == 0 ? MissedEvents : $"{error}; {MissedEvents}";
        var lag = LagOf(slice);
        return new SliceStatus(state, slice.Node, slice.Report?.Offset ?? "", lag ?? TimeSpan.Zero, slice.Skipped, error)
        {
            IsLagUnknown = lag is null,
            WillRetry = state is ProjectionState.Stopped && (slice.IsRetry || slice.RetryAt is not null),
            HasMissedEvents = slice.HasMissedEvents,
        };
    }

    // The report of an earlier turn stays for its offset. A program before 0.5.0 reports zero when an error keeps it from reading.
    private static TimeSpan? LagOf(SliceRecord slice) => slice.Report switch
    {
        null or { Lag.Ticks: < 0 } or { Lag.Ticks: 0, Error.Length: > 0 } => null,
        var report => report.Turn.Number == slice.Turn ? report.Lag : null,
    };

    private async Task<string[]> LivingWorkersAsync(string name, ProjectionRecord record, CancellationToken cancellation)
    {
        if (!record.AllWorkersPoll())
            return [.. record.Workers.Where(worker => !worker.IsSilentAt(_time.GetUtcNow())).Select(worker => worker.Node)];
        if (await AskAsync().ConfigureAwait(false) is [_, ..] living)
            return living;

        // A replica that has just become the leader again knows only the polls of its earlier term.
        await _time.PauseAsync(PollTable.Round, cancellation).ConfigureAwait(false);
        return await AskAsync().ConfigureAwait(false);

        async Task<string[]> AskAsync()
        {
            var answer = await _control.QueryAsync(new Poll(name, null), cancellation, ReadMode.Barrier).ConfigureAwait(false);
            return [.. record.Workers.Select(worker => worker.Node).Except(answer.Silent)];
        }
    }

    private async Task<string[]> NamesAsync(CancellationToken cancellation) =>
        (await _control.QueryAsync(new ControlRequest.ListNames(), cancellation).ConfigureAwait(false)).Names!;

    private async Task<ProjectionRecord> ReadAsync(string name, CancellationToken cancellation) =>
        (await _control.QueryAsync(new ControlRequest.Look(name), cancellation).ConfigureAwait(false)).Record
        ?? throw new KeyNotFoundException(
            $"there is no projection '{name}'; {Nearest.Hint(name, await NamesAsync(cancellation).ConfigureAwait(false))}");
}
