using System.Text;
using Actors.Broadcast;
using Actors.Membership;

namespace Actors.Swarms;

/// <summary>The application on one node. It subscribes, pauses, stops, and resumes from its stored cursor, also after a crash.</summary>
/// <remarks>
/// It must get each delivery of its member once and with its own bytes, or a report of the loss. <see cref="BroadcastChecker"/> checks
/// what the member delivers. The listener acts at instants of its own, so it seldom changes the schedule of a seed.
/// </remarks>
internal sealed class BroadcastListener
{
    private const string Property = "Listeners Get Each Message Or Its Gap";
    private const string Stopped = "a listener stopped, and kept its cursor";
    private const string Overflowed = "a listener was too slow for its buffer";
    private const string FellBehind = "a listener was told of deliveries that are no longer kept";
    private const string ChangedRun = "a listener resumed with a cursor of another run";
    private const string Joined = "a listener got a message on a node that had joined";

    public static readonly string[] Sometimes = [Stopped, Overflowed, FellBehind, ChangedRun, Joined];

    private static readonly TimeSpan ShortPause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan LongPause = TimeSpan.FromSeconds(8);

    private readonly Simulation _simulation;
    private readonly SimBroadcast _group;
    private readonly SimNode _node;
    private readonly SeededRandom _random;
    private readonly int _buffered;
    private BroadcastCursor _cursor = BroadcastCursor.Start;
    private Subscription? _subscription;
    private bool _isCatchingUp;

    private BroadcastListener(Simulation simulation, SimBroadcast group, NodeId node)
    {
        _simulation = simulation;
        _group = group;
        _node = simulation.Node(node);
        _random = simulation.RandomFor($"listener on {node}");
        _buffered = 1 + _random.Next(100);
    }

    public static BroadcastListener Start(Simulation simulation, SimBroadcast group, NodeId node)
    {
        var listener = new BroadcastListener(simulation, group, node);
        listener.PlanTurn();
        return listener;
    }

    /// <summary>Reads without pauses, and fails the run unless the listener reaches the last delivery of its member.</summary>
    public void CatchUp(TimeSpan limit)
    {
        _isCatchingUp = true;
        var until = _simulation.Now + limit;
        while (IsBehindBy(1))
        {
            if (_simulation.Now > until)
                _simulation.Fail(Property, $"the listener on {_node.Id} stays at {_cursor}, although its member has delivered more");
            _simulation.After(TimeSpan.Zero, Read);
            _simulation.RunFor(TimeSpan.FromMilliseconds(1));
        }
    }

    private bool IsBehindBy(int deliveries)
    {
        if (_node is not { IsUp: true, CurrentLife: { } life })
            return false;
        var last = _group.Checker.LastCursorOf(_node.Id, life.Number);
        var read = last.Run == _cursor.Run ? _cursor.Position : 0;
        return last.Position - read >= deliveries;
    }

    private void PlanTurn() => _simulation.After(_random.Between(TimeSpan.Zero, _random.Chance(0.03) ? LongPause : ShortPause), () =>
    {
        Read();
        PlanTurn();
    });

    private void Read()
    {
        if (_node is not { IsUp: true, CurrentLife: { IsPaused: false } life })
            return;
        if (_subscription?.Life != life)
        {
            var stored = BroadcastCursor.Parse(_cursor.ToString());
            _subscription = new Subscription(life, _group.GroupAt(_node.Id, _buffered).SubscribeAsync(stored).GetAsyncEnumerator());
        }
        else if (IsBehindBy(_buffered + 2))     // one delivery waits outside the buffer
        {
            _simulation.Reached(Overflowed);
        }

        while (_subscription is { Next.IsCompleted: true } subscription)
            TakeNext(subscription);
    }

    private void TakeNext(Subscription subscription)
    {
        if (subscription.Next is not { IsCompletedSuccessfully: true, Result: true })
        {
            Fail($"the end of its subscription ({subscription.Next.Exception?.Message ?? "no error"})");
            _subscription = null;
            return;
        }

        var item = subscription.Items.Current;
        CheckPlace(item);
        if (item.Missed == 0)
            CheckBytes(item);
        _cursor = item.Cursor;
        if (_isCatchingUp || !_random.Chance(0.02))
        {
            subscription.Next = subscription.Items.MoveNextAsync().AsTask();
            return;
        }

        _simulation.Reached(Stopped);
        _ = subscription.Items.DisposeAsync().AsTask();
        _subscription = null;
    }

    private void CheckPlace(Delivered item)
    {
        var isOwnGap = item is { Missed: > 0, Id.Sequence: 0 };
        var isOfOtherRun = item.Cursor.Run != _cursor.Run;
        if (isOfOtherRun && _cursor != BroadcastCursor.Start && isOwnGap)
        {
            _simulation.Reached(ChangedRun);
            return;
        }

        // A participant that restarts before its first delivery passes its listeners on, and they lose nothing.
        if (isOfOtherRun && _cursor.Position > 0)
            Fail($"{item.Cursor} of another run without a gap");
        var step = item.Position - _cursor.Position;
        if (step < 1 || step > Math.Max(item.Missed, 1))
            Fail($"{item.Cursor} with {item.Missed} reported as missed");
        if (isOwnGap)
            _simulation.Reached(FellBehind);
    }

    private void CheckBytes(Delivered item)
    {
        var text = Encoding.UTF8.GetString(item.Payload.Span);
        if (!_group.Checker.WasBroadcast(item.Id, text))
            Fail($"the wrong bytes '{text.TrimEnd()}' for {item.Id}");
        if (!_group.Settings.Members.Contains(_node.Id))
            _simulation.Reached(Joined);
    }

    private void Fail(string what) => _simulation.World.Fail(Property, $"after {_cursor}, the listener on {_node.Id} got {what}");

    private sealed record Subscription(Life Life, IAsyncEnumerator<Delivered> Items)
    {
        public Task<bool> Next { get; set; } = Items.MoveNextAsync().AsTask();
    }
}
