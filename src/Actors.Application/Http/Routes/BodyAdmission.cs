using Actors.Replication;

namespace Actors.Hosting.Http;

/// <summary>Decides when the body of a write may be read. Thread-safe.</summary>
/// <remarks>A body without room waits unread, so TCP holds its sender back. After an instant refusal, it would be sent again.</remarks>
/// <param name="readAhead">How many bytes the web server receives of a body that nobody reads.</param>
internal sealed class BodyAdmission(RequestBudget budget, long readAhead, TimeProvider time)
{
    /// <summary>What a request, or a put in it, takes beside its bytes. So fewer are admitted than <c>client.max-queued</c>.</summary>
    public const int Overhead = 2048;

    /// <summary>Up to this length, a body may overdraw the budget by a quarter, and need not wait behind bulk writers.</summary>
    private const int SmallBytes = 4096;

    /// <summary>The server must read a refused body too. With a shorter wait, that takes the time of the admitted ones.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly LinkedList<Waiter> _waiters = [];
    private readonly Dictionary<string, int> _requests = [];     // by group or keyspace: large ones that hold room or wait for it
    private long _admitted;
    private long _large;        // the part of the admitted bytes that large bodies hold
    private long _waiting;

    private static bool IsLarge(long bytes) => bytes > SmallBytes + Overhead;

    private async ValueTask<bool> TryTakeAsync(long bytes, bool isAlone, CancellationToken cancellation)
    {
        LinkedListNode<Waiter> place;
        lock (_gate)
        {
            var isLarge = IsLarge(bytes);
            var overdrawnByOthers = isLarge ? 0 : Math.Max(0, _large - budget.Bodies);
            if (_admitted - overdrawnByOthers < (isAlone || !isLarge ? budget.Bodies / 4 * 5 : budget.Bodies))
            {
                Count(bytes, isLarge);
                return true;
            }

            if (_waiting >= budget.WaitingBodies)
                return false;
            place = _waiters.AddLast(new Waiter(bytes));
            _waiting += Math.Min(bytes, readAhead);
        }

        var turn = place.Value.Turn.Task;
        await turn.WaitAsync(LongestWait, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            if (!turn.IsCompleted)
                Remove(place);
            return turn.IsCompleted;
        }
    }

    private int CountRequests(string target, int change)
    {
        lock (_gate)
        {
            var count = _requests[target] = _requests.GetValueOrDefault(target) + change;
            if (count == 0)
                _requests.Remove(target);
            return count;
        }
    }

    private void Count(long bytes, bool isLarge)
    {
        _admitted += bytes;
        _large += isLarge ? bytes : 0;
    }

    private void Add(long bytes, bool isLarge)
    {
        lock (_gate)
        {
            Count(bytes, isLarge);
            while (_admitted < budget.Bodies && _waiters.First is { } first)
            {
                Remove(first);
                Count(first.Value.Bytes, IsLarge(first.Value.Bytes));
                first.Value.Turn.SetResult();
            }
        }
    }

    private void Remove(LinkedListNode<Waiter> place)
    {
        _waiters.Remove(place);
        _waiting -= Math.Min(place.Value.Bytes, readAhead);
    }

    /// <summary>What one request holds until it is answered. It is a feature of the request.</summary>
    /// <param name="target">The group or keyspace. Its only request may overdraw too, because a stuck group can hold all room.</param>
    internal sealed class Ticket(BodyAdmission admission, string target = "") : IDisposable
    {
        private long _held;
        private bool _isLarge;

        /// <exception cref="ProblemException">There is no room for a body of this length.</exception>
        public async ValueTask TakeAsync(long length, CancellationToken cancellation)
        {
            _isLarge = IsLarge(length + Overhead);
            var isAlone = _isLarge && admission.CountRequests(target, 1) == 1;
            if (!await admission.TryTakeAsync(length + Overhead, isAlone, cancellation))
                throw new ProblemException(Problem.Of(Outcome.Overloaded, RequestBudget.Refusal));
            _held += length + Overhead;
        }

        /// <summary>Takes more or less, when the body has shown what it needs. Only later requests wait for that.</summary>
        public void Adjust(long bytes)
        {
            _held += bytes;
            if (bytes != 0)
                admission.Add(bytes, _isLarge);
        }

        public void Dispose()
        {
            Adjust(-_held);
            if (_isLarge)
                admission.CountRequests(target, -1);
            _isLarge = false;
        }
    }

    private sealed record Waiter(long Bytes)
    {
        public TaskCompletionSource Turn { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
