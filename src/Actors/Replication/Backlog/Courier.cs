using System.Text;
using Actors.Membership;
using Actors.Replication.Operations;

namespace Actors.Replication.Backlog;

/// <summary>Works off the backlog at a group's leader: it delivers messages, reports their results, and fires timers.</summary>
/// <remarks>No guarantee depends on it, because the state ignores a repeated step. So it simply forgets a step that has failed.</remarks>
internal sealed class Courier
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(2);

    /// <summary>A retry reads all waiting messages, so each of them makes the pause longer.</summary>
    private static readonly TimeSpan PauseForMessage = TimeSpan.FromMicroseconds(50);

    private readonly BacklogIndex _index;
    private readonly IStateReader _state;
    private readonly Func<Envelope, Destination> _find;
    private readonly BacklogFeed _messages;
    private readonly BacklogFeed _timers;
    private readonly OrderedDictionary<GroupId, Lane> _lanes = [];
    private readonly Lane _own;
    private TimeSpan _pause = FirstPause;
    private TimeSpan _retriedAt;

    public Courier(GroupId group, BacklogIndex index, IStateReader state, Func<Envelope, Destination> find)
    {
        (_index, _state, _find, _own) = (index, state, find, LaneOf(group));
        (_messages, _timers) = (new(index, BacklogList.Messages), new(index, BacklogList.Timers));
    }

    /// <summary>When all rows that are left are read again; null while nothing has failed.</summary>
    public TimeSpan? RetryAt { get; private set; }

    /// <summary>The reason of the last failure.</summary>
    public string Trouble { get; private set; } = "";

    /// <summary>No timer that can be taken now is due earlier.</summary>
    public long NextTimer => _own.IsFull ? BacklogFeed.Never : _timers.Next;

    public bool HasMessages =>
        _messages.Next != BacklogFeed.Never && !_own.IsFull && !_lanes.Values.Any(lane => lane is { IsFull: true, IsDown: false });

    public void Add(IndexKey key) =>
        (key.List switch { BacklogList.Messages => _messages, BacklogList.Timers => _timers, _ => null })?.Add(key);

    public void RetryIfDue(TimeSpan now)
    {
        if (RetryAt is null || now < RetryAt)
            return;
        (RetryAt, _retriedAt) = (null, now);
        _messages.Rewind();
        _timers.Rewind();
    }

    /// <param name="reached">The wall time that a majority of the members has reached.</param>
    public void TakeTimers(long reached, TimeSpan now)
    {
        var time = BitConverter.GetBytes(reached);
        foreach (var row in _timers.Take(reached).Where(row => IsServed(row, now)))
            _own.Add(new BacklogStep(StepKind.Fire, row, time), row);
    }

    public void TakeMessages(TimeSpan now)
    {
        foreach (var row in _messages.Take(BacklogFeed.Never - 1))
        {
            if (!IsServed(row, now) || _index.Rows.EnvelopeOf(row, _state) is not { } envelope)
                continue;
            var destination = _find(envelope);
            if (destination.IsLasting)
                Report(StepKind.Park, row, destination.Trouble!);
            else if (destination.Trouble is null && LaneOf(destination.Group) is not { IsFull: true, IsDown: true } and var lane)
                lane.Add(new BacklogStep(StepKind.Deliver, destination.Space, envelope.Content), row);
            else
                Fail(destination.Trouble, now);
        }
    }

    public bool TryTakeBatch(out GroupId group, out Operation batch)
    {
        foreach (var (id, lane) in _lanes)
        {
            if (lane.TakeBatch() is not { } next)
                continue;
            (group, batch) = (id, next);
            return true;
        }

        (group, batch) = (default, default);
        return false;
    }

    public void EndBatch(GroupId group, in GroupReply reply, TimeSpan now)
    {
        if (reply.Outcome is not Outcome.Ok)
            Fail(GroupOperations.WhyFailed(group.Name, reply.Error), now);
        foreach (var (kind, row, (outcome, reason)) in _lanes[group].EndBatch(reply))
        {
            if (outcome is StepResult.Blamed)
                Report(StepKind.Park, row, reason);
            else if (outcome is not (Outcome.Ok or Outcome.Failed))
                Fail(reason.Length > 0 ? $"group '{group.Name}': {reason}" : null, now);
            else if (kind is StepKind.Deliver)
                Report(outcome is Outcome.Ok ? StepKind.Confirm : StepKind.Return, row, reason);
        }
    }

    private void Report(StepKind kind, byte[] row, string reason) => _own.Add(new(kind, row, Encoding.UTF8.GetBytes(reason)), row);

    private Lane LaneOf(GroupId group) => _lanes.TryGetValue(group, out var lane) ? lane : _lanes[group] = new Lane();

    private bool IsServed(byte[] row, TimeSpan now)
    {
        if (_index.Rows.Serves(row, _state))
            return true;
        Fail("a hash range is being handed over", now);
        return false;
    }

    private void Fail(string? trouble, TimeSpan now)
    {
        Trouble = trouble ?? Trouble;
        if (RetryAt is not null)
            return;
        _pause = now - _retriedAt > LongestPause ? FirstPause : _pause < LongestPause / 2 ? 2 * _pause : LongestPause;
        RetryAt = now + _pause + (_index.CountOf(BacklogList.Messages) * PauseForMessage);
    }
}
