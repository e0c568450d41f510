using System.Diagnostics;
using System.Text;
using Actors.Membership;
using Actors.Replication.Operations;
using Actors.Timing;
using Actors.Wire;

namespace Actors.Replication.Backlog;

/// <summary>Works off the backlog at a group's leader: it delivers messages, fires timers, and closes idle channels.</summary>
/// <remarks>No guarantee depends on it, because the state ignores a repeated step. So it simply forgets a step that has failed.</remarks>
internal sealed class Courier
{
    private static readonly Backoff Backoff = new(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(2));

    /// <summary>A retry reads all waiting messages, so each of them makes the pause longer.</summary>
    private static readonly TimeSpan PauseForMessage = TimeSpan.FromMicroseconds(50);

    /// <summary>A node that has just started does not know all keyspaces yet.</summary>
    private static readonly TimeSpan UnknownTargetLimit = TimeSpan.FromMinutes(1);

    private readonly GroupId _group;
    private readonly Dictionary<string, TimeSpan> _unknownSince = [];
    private readonly BacklogIndex _index;
    private readonly IStateReader _state;
    private readonly Func<Envelope, Destination> _find;
    private readonly BacklogFeed _messages;
    private readonly BacklogFeed _timers;
    private readonly BacklogFeed _calls;
    private readonly BacklogFeed _failing;
    private readonly BacklogFeed _channels;
    private readonly OrderedDictionary<GroupId, Lane> _lanes = [];
    private readonly Lane _own;
    private TimeSpan _pause = Backoff.First;
    private TimeSpan _retriedAt;
    private TimeSpan? _sweepsAt = TimeSpan.Zero;        // null while a step of the sweep is on its way

    public Courier(GroupId group, BacklogIndex index, IStateReader state, Func<Envelope, Destination> find)
    {
        _group = group;
        (_index, _state, _find, _own) = (index, state, find, LaneOf(group));
        (_messages, _timers) = (new(index, BacklogList.Messages), new(index, BacklogList.Timers));
        (_calls, _failing, _channels) = (new(index, InnerLists.Calls), new(index, InnerLists.Failing), new(index, InnerLists.Channels));
        Effects = new EffectFeed(group, index, state);
    }

    public EffectFeed Effects { get; }

    /// <summary>When all rows that are left are read again; null while nothing has failed.</summary>
    public TimeSpan? RetryAt { get; private set; }

    /// <summary>The reason of the last failure.</summary>
    public string Trouble { get; private set; } = "";

    /// <summary>No timer that can be taken now is due earlier.</summary>
    public long NextTimer =>
        _own.IsFull ? BacklogFeed.Never : Math.Min(Math.Min(_timers.Next, NextClosing), Math.Min(_calls.Next, _failing.Next));

    public bool HasMessages => _messages.Next != BacklogFeed.Never && HasRoom;

    private long NextClosing => _channels.Next != BacklogFeed.Never && HasRoom ? _channels.Next : BacklogFeed.Never;

    private bool HasRoom => !_own.IsFull && !_lanes.Values.Any(lane => lane is { IsFull: true, IsDown: false });

    public void Add(IndexKey key)
    {
        switch (key.List)
        {
            case BacklogList.Messages: _messages.Add(key); break;
            case BacklogList.Timers: _timers.Add(key); break;
            case BacklogList.Effects: Effects.Add(key); break;
            case InnerLists.Calls: _calls.Add(key); break;
            case InnerLists.Failing: _failing.Add(key); break;
            case InnerLists.Channels: _channels.Add(key); break;
        }
    }

    public void RetryIfDue(TimeSpan now)
    {
        if (RetryAt is null || now < RetryAt)
            return;
        (RetryAt, _retriedAt) = (null, now);
        foreach (var feed in (BacklogFeed[])[_messages, _timers, _calls, _failing, _channels])
            feed.Rewind();
    }

    /// <summary>Returns when to call again; null while the answer to a step is missing.</summary>
    public TimeSpan? ContinueSweep(TimeSpan now)
    {
        if (now >= _sweepsAt)
        {
            _own.Add(new BacklogStep(StepKind.Sweep, []), []);
            _sweepsAt = null;
        }

        return _sweepsAt;
    }

    /// <param name="reached">The wall time that a majority of the members has reached.</param>
    public void TakeTimers(long reached, TimeSpan now)
    {
        var time = BitConverter.GetBytes(reached);
        foreach (var row in _timers.Take(reached).Where(row => IsServed(row, now)))
            _own.Add(new BacklogStep(StepKind.Fire, row, time), row, SpanOf("actors.timer", row));

        // The end of a claim or of a pause is a timer too.
        foreach (var row in _calls.Take(reached).Concat(_failing.Take(reached)).Where(row => IsServed(row, now)))
            _own.Add(new(StepKind.Fire, row, time), row);
        if (NextClosing <= reached)
            TakeChannels(reached, now);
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
                lane.Add(new BacklogStep(StepKind.Deliver, destination.Space, envelope.Content), row, SpanOf("actors.message", row));
            else
                Fail(destination.Trouble, now);
        }
    }

    /// <summary>Leaves steps of the own group to the next retry, so that they do not keep the others of their batch from running.</summary>
    public void Postpone(Func<BacklogStep, bool> mustWait, string why, TimeSpan now)
    {
        if (_own.TryDrop(mustWait))
            Fail(why, now);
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
        if (reply.Outcome is not Outcome.Ok && group == _group)
            _sweepsAt ??= now + Backoff.Longest;
        foreach (var ((kind, _, content), row, (outcome, reason)) in _lanes[group].EndBatch(reply))
        {
            if (kind is StepKind.Sweep)
                _sweepsAt = now + (outcome is Outcome.Ok ? Backoff.First / 2 : Backoff.Longest);
            else if (kind is StepKind.Forget && outcome is Outcome.Failed)
                _own.Add(new BacklogStep(StepKind.Close, row, content), row);
            else if (kind is StepKind.Forget)
                Fail(null, now);
            else if (outcome is StepResult.Stale && _state.LibraryLevel >= GroupLevel.ClosingChannels)
                Report(StepKind.Restamp, row, reason);
            else if (outcome is StepResult.Stale)
                Fail($"group '{group.Name}' takes so late a message only when all nodes of its sender have {VersionNames.Own}", now);
            else if (outcome is StepResult.Blamed)
                Report(StepKind.Park, row, reason);
            else if (!outcome.IsDecided())
                Fail(reason.Length > 0 ? $"group '{group.Name}': {reason}" : null, now);
            else if (kind is StepKind.Deliver)
                Report(outcome is Outcome.Ok ? StepKind.Confirm : StepKind.Return, row, reason);
        }
    }

    // A channel that closes without its target's answer only leaves a row there.
    private void TakeChannels(long reached, TimeSpan now)
    {
        foreach (var row in _channels.Take(reached))
        {
            if (!IsServed(row, now) || _index.Rows.EnvelopeOf(row, _state) is not { } envelope)
                continue;
            var destination = _find(envelope);
            if (destination.Trouble is null)
                _unknownSince.Remove(envelope.Target);
            else
                _unknownSince.TryAdd(envelope.Target, now);
            var isUnknown = now - _unknownSince.GetValueOrDefault(envelope.Target, now) > UnknownTargetLimit;
            if (destination.IsLasting || isUnknown)
                _own.Add(new BacklogStep(StepKind.Close, row, envelope.Content), row);
            else if (destination.Trouble is null && LaneOf(destination.Group) is not { IsFull: true, IsDown: true } and var lane)
                lane.Add(new BacklogStep(StepKind.Forget, destination.Space, envelope.Content), row);
            else
                Fail(null, now);
        }
    }

    private Activity? SpanOf(string name, byte[] row) =>
        Tracing.HasListeners ? Tracing.StartOfBacklog(name, _index.Rows.TraceOf(row, _state), _group) : null;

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
        _pause = now - _retriedAt > Backoff.Longest ? Backoff.First : Backoff.Next(_pause);
        RetryAt = now + _pause + ((_index.CountOf(BacklogList.Messages) + _index.CountOf(InnerLists.Channels)) * PauseForMessage);
    }
}
