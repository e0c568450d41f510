using System.Data.Common;
using Actors.Hosting.Monitoring;
using Akka.Event;
using static System.FormattableString;

namespace Actors.Persistence.Import;

/// <summary>What a node knows of an import, for the status, the metrics and the log.</summary>
/// <param name="otherJournals">The SQL journals that no import reads.</param>
internal sealed class ImportProgress(
    SqlImportOptions options, IReadOnlyList<string> otherJournals, SqlTimeouts timeouts, TimeProvider time, ILoggingAdapter log)
{
    private const string Diverged =
        "SQL was written after the switch, and the journal lacks that: find and stop the writer. "
        + "If you have gone back to SQL, start without Switch = true";

    /// <summary>The comparison follows the copy, so it is never quite at the end of a busy database.</summary>
    private const long SecondsOfRowsBehind = 5;

    /// <summary>A round of the copy takes about a second.</summary>
    private const double MaxReadyLagSeconds = 10;

    private readonly Lock _lock = new();
    private volatile string _trouble = "";
    private bool _hasLoggedDivergence;
    private long _caughtUpAt;       // timestamps; 0 before the first time
    private long _scannedAt;

    public ImportState State
    {
        get
        {
            lock (_lock)
                return field;
        }

        set
        {
            lock (_lock)
                field = value;
        }
    }

    /// <summary>The highest ordering in the database.</summary>
    public long End { get; set; }

    /// <summary>Why the switch waits.</summary>
    public string? Obstacle
    {
        get;
        set
        {
            if (value is not null && value != field)
                log.Info("the switch from SQL waits: {0}", value);
            field = value;
        }
    }

    public bool HasScanned => _scannedAt != 0;

    private IEnumerable<string> Warnings => otherJournals.Select(id =>
        $"{id} is another SQL journal, and stays there: give it an import of its own, with Source and Group");

    /// <summary>Some drivers write several lines.</summary>
    public static string LineOf(Exception failure) =>
        (failure is DbException ? "the database cannot be read: " : "") + failure.Message.ReplaceLineEndings(" ").Trim();

    public void LogStart()
    {
        if (options.Switch)
            log.Info("{0} now stands for the replicated journal '{1}'", options.Source.Journal, options.Group);
        else
            log.Info("the journal '{0}' imports {1}, which the actors still use", options.Group, options.Source.Journal);
        foreach (var warning in Warnings)
            log.Warning("{0}", warning);
    }

    /// <param name="claimedAt">The beats after the claim. The answer to an earlier beat may come late.</param>
    public bool ShowsOtherOwner(long token, long claimedAt) => State is var state && state.Beats >= claimedAt && state.Owner != token;

    /// <summary>This node has claimed the import.</summary>
    /// <param name="wasOwner">False after another owner. That one may have begun a new copy, which lacks what the old one had.</param>
    public void Begin(bool wasOwner)
    {
        timeouts.EndSilence();
        if (State.Copied == 0 || !wasOwner)
            _caughtUpAt = 0;
    }

    /// <param name="start">The timestamp at which the database had no further events.</param>
    public void CaughtUp(long start) => _caughtUpAt = start;

    public void Scanned(long start) => _scannedAt = start;

    public void ForgetScan() => _scannedAt = 0;

    public void Succeed() => _trouble = "";

    public void Wait(string reason) => _trouble = reason;

    public void Fail(Exception failure, bool isPassing)
    {
        var line = LineOf(failure);
        if (line != _trouble && !isPassing)
            log.Warning("{0} fails, and tries again: {1}", Subject, line);
        _trouble = line;
    }

    /// <summary>The node has looked for writes after the switch.</summary>
    public void Watched()
    {
        if (State.HasDiverged && !_hasLoggedDivergence)
        {
            log.Error("{0}: {1}", Subject, Diverged);
            _hasLoggedDivergence = true;
        }

        Succeed();
    }

    /// <summary>For a process whose actors must not use SQL now.</summary>
    public ImportReport ReportHeld(string node, string obstacle, bool isRefused)
    {
        var word = isRefused ? ImportStates.Refused : ImportStates.Waiting;
        string[] lines = [$"{Subject} on {node}: {obstacle}"];
        return new ImportReport(options.Group, word, Runs: false, State.Events, LagSeconds: null, obstacle, lines);
    }

    /// <param name="runs">True when this node owns the import.</param>
    public ImportReport Report(string node, bool runs)
    {
        var (state, trouble) = (State, _trouble);
        runs &= state.Phase is ImportPhase.Importing;
        double? lag = runs && _caughtUpAt != 0 ? Math.Round(time.GetElapsedTime(_caughtUpAt).TotalSeconds, 1) : null;
        if (runs && trouble.Length == 0 && timeouts.IsStuck)
            trouble = Invariant($"it has read no row for {timeouts.Silence.TotalSeconds:0} s: check the database and the way to it");
        var (word, line) = Describe(state, lag, isFailing: trouble.Length > 0);
        List<string> lines = [runs ? $"{Subject} on {node}: {line}" : $"{Subject}: {line}"];
        if (trouble.Length > 0)
            lines.Add($"{Subject} {(state.Phase is ImportPhase.None ? "cannot begin yet" : "fails")}: {trouble}");
        return new ImportReport(options.Group, word, runs, state.Events, lag, trouble, [.. lines, .. Warnings]);
    }

    private string Subject => $"the import of {options.Source.Journal}";

    private static long Percent(long part, long whole) => whole <= 0 ? 0 : (long)(100.0 * Math.Min(part, whole) / whole);

    private (string Word, string Line) Describe(ImportState state, double? lag, bool isFailing)
    {
        var events = Invariant($"{state.Events:n0} events");
        if (state.HasDiverged)
            return (ImportStates.Diverged, Diverged);
        if (state.Phase is ImportPhase.Switched)
            return (ImportStates.Switched, $"switched, with {events}");
        if (options.Switch)
            return (ImportStates.Switching, Obstacle is { } obstacle ? $"the switch waits, because {obstacle}" : $"switching, {events}");
        if (state.Phase is ImportPhase.None)
            return (ImportStates.Copying, "it begins when all nodes run");
        if (lag is null)
            return (ImportStates.Copying, Invariant($"copying, {Percent(state.Copied, End)} %, {events}"));
        var behind = Invariant($"{events}, lag {lag:0.0} s");
        if (!HasScanned)
            return (ImportStates.Copying, $"copying snapshots and deletions, {behind}");
        if (isFailing || lag > MaxReadyLagSeconds)
            return (ImportStates.Copying, $"catching up, {behind}");
        behind += Invariant($", for snapshots and deletions {time.GetElapsedTime(_scannedAt).TotalSeconds:0} s");
        var isCompared = state.HasComparedSnapshots && state.Copied - state.Compared <= SecondsOfRowsBehind * options.RowsPerSecond;
        return isCompared
            ? (ImportStates.Ready, $"ready for the switch, {behind}")
            : (ImportStates.Comparing, Invariant($"comparing, {Percent(state.Compared, state.Copied)} %, {behind}"));
    }
}
