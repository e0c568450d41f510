using Actors.TestKit;

namespace Actors.Simulator;

/// <summary>The test, or one start of a node. All tasks, timers and threads that its code makes belong to it.</summary>
internal class WorkOwner(string name)
{
    private volatile bool _isDead;

    public string Name => name;

    public ulong Id { get; } = Fnv.Hash(name);

    public NodeClock Clock { get; init; } = new();

    /// <summary>The work of a dead owner is dropped.</summary>
    public bool IsDead { get => _isDead; protected set => _isDead = value; }

    /// <summary>The faults that hold all its work.</summary>
    public int Pauses { get; set; }

    /// <summary>The faults that hold all but its own threads.</summary>
    public int PoolBlocks { get; set; }

    public List<Work> Held { get; } = [];

    /// <summary>Ends the process, as <see cref="Environment.Exit"/> would.</summary>
    public virtual void Exit(string why) => throw new InvalidOperationException($"the test must not end its process: {why}");

    /// <summary>Runs an action as work of this owner, in virtual or in real time.</summary>
    public void Post(Action action, TimeSpan delay = default)
    {
        if (Machine.Current is { } machine)
        {
            machine.Post(this, action, delay);
            return;
        }

        Task.Delay(delay).ConfigureAwait(ConfigureAwaitOptions.ForceYielding).GetAwaiter().UnsafeOnCompleted(() =>
        {
            if (!IsDead)
                action();
        });
    }
}

/// <summary>An item of the thread pool, a timer, an action, or a <see cref="Fiber"/> that may continue.</summary>
internal sealed class Work(WorkOwner owner, object item, TimeSpan delay)
{
    public WorkOwner Owner => owner;

    public object Item => item;

    public TimeSpan Delay => delay;

    public bool IsCancelled { get; set; }

    /// <summary>Zero for a timer that fires once, and null for other work.</summary>
    public TimeSpan? Period { get; set; }

    public bool IsDropped => IsCancelled || owner.IsDead;
}
