using Akka.Actor;

namespace Actors.Benchmarks.Delivery;

/// <summary>The sender. It runs in the benchmark's own process.</summary>
internal sealed class DeliverySender : IDisposable
{
    private readonly ActorSystem _actors;
    private readonly IActorRef _link;
    private readonly Lossy _lossy;
    private readonly int _port;
    private volatile TaskCompletionSource _done = new();
    private volatile int _burst;

    private DeliverySender(string system, int receiverPort, int seed)
    {
        _port = Systems.Site.FreePorts(1)[0];
        _actors = DeliverySystems.CreateSystem("sender", system, _port);
        var provider = ((ExtendedActorSystem)_actors).Provider;
        var receiver = provider.ResolveActorRef($"akka.tcp://receiver@127.0.0.1:{receiverPort}/user/{DeliverySystems.ReceiverName}");
        _lossy = new Lossy(seed);
        var road = _actors.ActorOf(Props.Create(() => new Road(receiver, _lossy)), "road");
        _actors.ActorOf(Props.Create(() => new Driver(burst => OnDone(burst))), DeliverySystems.DriverName);
        _link = DeliverySystems.StartSender(_actors, system, road);
    }

    /// <summary>The percentage of messages between the processes that are lost.</summary>
    public int LossPercent { set => _lossy.Percent = value; }

    /// <summary>True to lose the next message between the processes.</summary>
    public bool LoseNext { set => _lossy.Next = value; }

    public static DeliverySender Start(string system, int receiverPort, int seed) => new(system, receiverPort, seed);

    /// <summary>Sends <paramref name="messages"/> at once; returns how long it took until the consumer had processed all, or null when it took longer than <paramref name="limit"/>.</summary>
    public async Task<TimeSpan?> SendAsync(int messages, int bytes, TimeSpan limit, CancellationToken cancellation)
    {
        await Task.Delay(50, cancellation);     // time for the remaining messages of the last burst
        _done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var burst = _burst + 1;
        _burst = burst;
        var job = DeliverySystems.Job(burst, messages, _port, bytes);
        var start = System.Diagnostics.Stopwatch.GetTimestamp();
        for (var i = 0; i < messages; i++)
            _link.Tell(job);
        return await Task.WhenAny(_done.Task, Task.Delay(limit, cancellation)) == _done.Task ? System.Diagnostics.Stopwatch.GetElapsedTime(start) : null;
    }

    public void Dispose()
    {
        _actors.Terminate().Wait(TimeSpan.FromSeconds(5));
        _actors.Dispose();
    }

    private void OnDone(int burst)
    {
        if (burst == _burst)
            _done.TrySetResult();
    }

    private sealed class Driver(Action<int> done) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message is int burst)
                done(burst);
        }
    }

    /// <summary>Decides which messages are lost, in the same way for both systems and all kinds of messages.</summary>
    private sealed class Lossy(int seed)
    {
        private readonly Random _random = new(seed);

        public volatile int Percent;
        public volatile bool Next;

        public bool Loses()
        {
            if (!Next)
                return Percent > 0 && _random.Next(100) < Percent;
            Next = false;
            return true;
        }
    }

    /// <summary>Passes messages on to the receiver.</summary>
    private sealed class Road(IActorRef receiver, Lossy lossy) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (!lossy.Loses())
                receiver.Forward(message);
        }
    }
}
