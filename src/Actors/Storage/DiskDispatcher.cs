using Akka.Configuration;
using Akka.Dispatch;

namespace Actors.Storage;

/// <summary>A dispatcher for actors that wait for the disk. Its threads start on demand, and sleep while there is nothing to do.</summary>
/// <remarks>
/// The thread of Akka's pinned dispatcher spins before it sleeps. A store writer that wakes a thousand times a second would then take a third of its time from
/// the other threads of a small machine, which produce the work that the writer waits for.
/// </remarks>
internal sealed class DiskDispatcher : MessageDispatcher
{
    private readonly Queue<IRunnable> _work = new();    // also the lock
    private readonly int _mostThreads;
    private int _threads;
    private int _idle;          // the threads that wait to be pulsed
    private bool _ending;

    public DiskDispatcher(MessageDispatcherConfigurator configurator) : base(configurator)
    {
        Id = configurator.Config.GetString("id");
        _mostThreads = Math.Max(1, configurator.Config.GetInt("threads", 1));
        Throughput = 100;
    }

    protected override void ExecuteTask(IRunnable run)
    {
        lock (_work)
        {
            _work.Enqueue(run);
            _ending = false;
            if (_work.Count > _idle && _threads < _mostThreads)
            {
                _threads++;
                new Thread(Run) { Name = Id, IsBackground = true }.Start();
            }
            else if (_idle > 0)
            {
                Monitor.Pulse(_work);
            }
        }
    }

    protected override void Shutdown()
    {
        lock (_work)
        {
            _ending = true;
            Monitor.PulseAll(_work);
        }
    }

    private void Run()
    {
        while (Next() is { } run)
            run.Run();
    }

    private IRunnable? Next()
    {
        lock (_work)
        {
            while (_work.Count == 0)
            {
                if (_ending)
                {
                    _threads--;
                    return null;
                }

                _idle++;
                Monitor.Wait(_work);
                _idle--;
            }

            return _work.Dequeue();
        }
    }
}

/// <summary>The type that the configuration of a dispatcher names.</summary>
internal sealed class DiskDispatcherConfigurator : MessageDispatcherConfigurator
{
    private readonly DiskDispatcher _dispatcher;

    public DiskDispatcherConfigurator(Config config, IDispatcherPrerequisites prerequisites) : base(config, prerequisites)
        => _dispatcher = new DiskDispatcher(this);

    public override MessageDispatcher Dispatcher() => _dispatcher;
}
