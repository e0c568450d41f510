using Akka.Cluster;

namespace Actors.Persistence;

/// <summary>Decides when the unanswered requests of one actor system are sent again. Its one timer runs only while some wait.</summary>
internal sealed class AskRepeater
{
    /// <summary>No request is repeated for longer, so a <see cref="RequestMemory"/> can forget it.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    // Silence may mean overload, which repetitions would make worse. So they have a retry budget.
    private const double MaxBudget = 200;
    private const double BudgetPerRequest = 0.1;
    private const double BudgetPerSecond = 1;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    /// <summary>The waits between attempts. The last one repeats.</summary>
    private static readonly TimeSpan[] Silences = [TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(4)];

    /// <summary>The waits after a removal. These attempts need no budget, because the silence of the dead node has used it up.</summary>
    private static readonly TimeSpan[] AfterRemoval = [Interval, TimeSpan.FromMilliseconds(450), TimeSpan.FromMilliseconds(1500)];

    /// <summary>For this long after a removal, a region may still send to the removed member.</summary>
    private static readonly TimeSpan StaleRoutes = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private readonly List<Pending> _pending = [];
    private readonly TimeProvider _time;
    private readonly long _start;
    private readonly Func<bool> _pollRemoval;
    private readonly ITimer _timer;
    private double _budget = MaxBudget;
    private TimeSpan _lastTick;
    private TimeSpan _staleUntil;

    /// <param name="time">The clock and the timer.</param>
    /// <param name="pollRemoval">True when a member was removed since the last call.</param>
    public AskRepeater(TimeProvider time, Func<bool> pollRemoval)
    {
        _time = time;
        _start = time.GetTimestamp();
        _pollRemoval = pollRemoval;
        using (ExecutionContext.SuppressFlow())     // the timer must not keep the context of the first request
            _timer = time.CreateTimer(_ => Tick(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    private TimeSpan Now => _time.GetElapsedTime(_start);

    /// <summary>Repeats a request until <paramref name="reply"/> completes.</summary>
    /// <param name="age">The time since it was sent.</param>
    public void Add(Task reply, Action send, TimeSpan age = default)
    {
        var sent = Now - age;
        var request = new Pending(reply, send, sent);
        lock (_lock)
        {
            if (sent < _staleUntil)
                request.FollowRemoval(sent, attemptsMade: sent < _staleUntil - StaleRoutes ? 0 : 1);
            Earn(BudgetPerRequest);
            _pending.Add(request);
            if (_pending.Count == 1)
                _timer.Change(Interval, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Requests that were answered at once earn their budget too.</summary>
    public void AddAnswered(int requests)
    {
        lock (_lock)
        {
            Earn(requests * BudgetPerRequest);
            PollRemoval(Now);
        }
    }

    /// <summary>The result is true when a member was removed since its last call.</summary>
    public static Func<bool> RemovalsOf(Cluster cluster)
    {
        var members = cluster.State.Members;
        return () =>
        {
            var before = members;
            members = cluster.State.Members;
            return before != members && !before.IsSubsetOf(members);
        };
    }

    /// <summary>For a process outside the Akka cluster, which hears of a removal from a node.</summary>
    public void NoteRemoval()
    {
        lock (_lock)
            FollowRemoval(Now);
    }

    private void PollRemoval(TimeSpan now)
    {
        if (_pollRemoval())
            FollowRemoval(now);
    }

    private void FollowRemoval(TimeSpan now)
    {
        _staleUntil = now + StaleRoutes;
        _pending.ForEach(request => request.FollowRemoval(now, attemptsMade: 0));
    }

    private void Tick()
    {
        List<Action> due;
        lock (_lock)
        {
            var now = Now;
            Earn((now - _lastTick).TotalSeconds * BudgetPerSecond);
            _lastTick = now;
            _pending.RemoveAll(request => request.HasEnded(now));
            PollRemoval(now);
            due = TakeDue(now);
            if (_pending.Count > 0)
                _timer.Change(Interval, Timeout.InfiniteTimeSpan);
        }

        due.ForEach(send => send());
    }

    private List<Action> TakeDue(TimeSpan now)
    {
        List<Action> due = [];
        foreach (var request in _pending)
        {
            var cost = request.FollowsRemoval ? 0 : 1;
            if (now < request.Due || _budget < cost)
                continue;
            _budget -= cost;
            request.CountAttempt(now);
            due.Add(request.Send);
        }

        return due;
    }

    private void Earn(double repetitions) => _budget = Math.Min(MaxBudget, _budget + repetitions);

    private sealed class Pending(Task reply, Action send, TimeSpan start)
    {
        private readonly TimeSpan _end = start + Window;
        private TimeSpan _waitsSince = start;
        private int _removalStep = AfterRemoval.Length;
        private int _silenceStep;

        public Action Send => send;

        public bool FollowsRemoval => _removalStep < AfterRemoval.Length;

        public TimeSpan Due => _waitsSince + (FollowsRemoval ? AfterRemoval[_removalStep] : Silences[_silenceStep]);

        public bool HasEnded(TimeSpan now) => reply.IsCompleted || now >= _end;

        public void FollowRemoval(TimeSpan now, int attemptsMade)
        {
            _waitsSince = now;
            _removalStep = attemptsMade;
            _silenceStep = 0;
        }

        public void CountAttempt(TimeSpan now)
        {
            _waitsSince = now;
            if (FollowsRemoval)
                _removalStep++;
            else if (_silenceStep < Silences.Length - 1)
                _silenceStep++;
        }
    }
}
