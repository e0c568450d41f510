using Actors.Membership;
using Actors.Replication.Backlog;
using Actors.Timing;
using Actors.Wire;
using Akka.Event;

namespace Actors.Replication;

/// <summary>Logs the exceptions and warnings of a node's state machines, with a limit on the rate. Thread-safe.</summary>
/// <remarks>
/// Each pair of state machine and type of exception has its own limit. So one frequent bug does not hide the others, and many shards log
/// no more than one.
/// </remarks>
internal sealed class ExceptionLog(IClock clock, ILoggingAdapter log)
{
    public const int MaxPerMinute = 10;

    private const int MaxWarnings = 100;

    private readonly Dictionary<(string Machine, Type Exception), Window> _windows = [];
    private readonly HashSet<(string Machine, Type Type, string Problem)> _warned = [];

    public void Write(GroupId group, string machine, CallInfo call, Exception exception)
    {
        if (BugIn(exception) is not { } bug || !TryAdmit(machine, bug.GetType(), out var suppressed))
            return;
        log.Error(bug, "[{0}] the state machine {1} threw {2} in {3}{4}", group, machine, bug.GetType().Name, call, NoteOf(suppressed));
    }

    public void WriteMisuse(GroupId group, string machine, CallInfo call, StateAccessException misuse)
    {
        if (TryAdmit(machine, misuse.GetType(), out var suppressed))
            log.Error(misuse, "[{0}] in {1} of the state machine {2}, {3}{4}", group, call, machine, misuse.Message, NoteOf(suppressed));
    }

    public void WriteOfEffect(string owner, int attempt, Exception failure)
    {
        if (TryAdmit(owner, failure.GetType(), out var suppressed))
            log.Warning(failure, "[{0}] an effect has failed in attempt {1}; see 'actors backlog'{2}", owner, attempt, NoteOf(suppressed));
    }

    /// <summary>Logs each problem once in a run of the node, however many shards and collections have it.</summary>
    public void Warn(GroupId group, string machine, DataWarning warning)
    {
        lock (_warned)
        {
            if (_warned.Count == MaxWarnings || !_warned.Add((machine, warning.Type, warning.Problem)))
                return;
        }

        var collection = warning.Collection is null ? "" : $"the collection '{warning.Collection}' of ";
        log.Warning("[{0}] in {1}the state machine {2}, {3}", group, collection, machine, warning.Problem);
    }

    private static string NoteOf(long suppressed) => suppressed > 0 ? $" ({suppressed} more of this type were not logged)" : "";

    // A refusal is an ordinary answer, and so is the answer to a client's malformed bytes.
    private static Exception? BugIn(Exception exception) =>
        exception is CommandRejectedException or NotNowException or BlamedException or ElsewhereException or MalformedException
            ? exception.InnerException
            : exception;

    private bool TryAdmit(string machine, Type type, out long suppressed)
    {
        lock (_windows)
        {
            suppressed = 0;
            var now = clock.Elapsed;
            if (!_windows.TryGetValue((machine, type), out var window) || now >= window.End)
            {
                suppressed = Math.Max(0, window.Count - MaxPerMinute);
                window = new Window(now + TimeSpan.FromMinutes(1), 0);
            }

            _windows[(machine, type)] = window with { Count = window.Count + 1 };
            return window.Count < MaxPerMinute;
        }
    }

    private readonly record struct Window(TimeSpan End, long Count);
}
