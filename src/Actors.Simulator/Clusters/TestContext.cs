namespace Actors.Simulator;

/// <summary>Runs the test and the faults, one step at a time. Each await returns here, so no killed node takes the test along.</summary>
internal sealed class TestContext : SynchronizationContext
{
    private readonly TaskFactory _realTime = new(new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler);

    public WorkOwner Owner { get; } = new("the test");

    public override void Post(SendOrPostCallback d, object? state)
    {
        if (Machine.Current is { } machine)
            machine.Post(Owner, new Action(Run));
        else
            _ = _realTime.StartNew(Run, TaskCreationOptions.HideScheduler);

        void Run()
        {
            SetSynchronizationContext(this);
            d(state);
        }
    }
}
