namespace Actors.Cluster.Tests.Soak;

/// <summary>The clients of one feature. They work through all faults.</summary>
internal abstract class Load(string name)
{
    private readonly List<Task> _clients = [];
    private volatile bool _isOver;

    public Report Report { get; } = new(name);

    /// <summary>Waits until the feature works again after a fault.</summary>
    public abstract Task ProgressAsync();

    /// <summary>Stops the clients, and checks all their answers.</summary>
    public async Task FinishAsync()
    {
        _isOver = true;
        await Task.WhenAll(_clients);
        await CheckAsync();
    }

    public virtual void BackupBegins()
    {
    }

    public virtual void BackupHasEnded()
    {
    }

    /// <summary>Checks a new cluster that has begun from the backup. The clients have stopped.</summary>
    public virtual Task CheckRestoredAsync() => Task.CompletedTask;

    protected abstract Task CheckAsync();

    /// <summary>Starts a client that repeats a step. The step gets its number.</summary>
    protected void Repeat(int pauseMs, Func<int, Task> step) => _clients.Add(Task.Run(async () =>
    {
        for (var number = 0; !_isOver; await Task.Delay(pauseMs))
            await step(number++);
    }));
}
