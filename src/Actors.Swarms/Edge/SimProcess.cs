using Actors.Swarms;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace Actors.Edge.Simulation;

/// <summary>One run of a simulated node, for code that uses tasks. The tasks continue in virtual time, stand still in a pause, and end with a crash.</summary>
internal sealed class SimProcess : SynchronizationContext, ILogger
{
    private const string Socket = "socket";

    private static readonly TimeSpan Retransmit = TimeSpan.FromMilliseconds(300);

    public SimProcess(SimNodeContext context)
    {
        (Context, Time) = (context, new SimTime(context));
        context.ActorOf(Props.Create<Receiver>(this), Socket);
    }

    public SimNodeContext Context { get; }

    public TimeProvider Time { get; }

    private bool HasEnded => Context.Node.CurrentLife?.Number != Context.Life;

    public override void Post(SendOrPostCallback d, object? state) => Context.After(TimeSpan.Zero, () =>
    {
        var before = Current;
        SetSynchronizationContext(this);
        try
        {
            d(state);
        }
        finally
        {
            SetSynchronizationContext(before);
        }
    });

    /// <summary>Begins a task. An exception that it does not handle ends the simulation.</summary>
    public void Begin(Func<Task> task) => Post(async _ => await task(), null);

    /// <summary>Sends one packet, which may be lost, late or repeated.</summary>
    public void Send(string node, string what, Func<SimProcess, Task> arrive) => Context.Remote($"{node}/{Socket}").Tell(new Packet(what, arrive), ActorRefs.NoSender);

    /// <summary>Asks another node as over TCP: lost packets are sent again, and a crash of the other node breaks the connection.</summary>
    public async Task<T> CallAsync<T>(string node, string what, Func<Task<T>> answer, CancellationToken cancellation)
    {
        var done = new TaskCompletionSource<Task<T>>();
        SimProcess? server = null;
        using var cancel = cancellation.Register(() => done.TrySetCanceled(cancellation));
        Repeat(this, () =>
        {
            if (server is null)
                Send(node, what, ServeAsync);
            else if (server.HasEnded)
                done.TrySetException(new HttpRequestException("the connection was reset"));
        });
        return await await done.Task;

        async Task ServeAsync(SimProcess at)
        {
            if (server is not null)
                return;
            server = at;
            var result = await Task.WhenAny([answer()]);
            Repeat(at, () => at.Send(Context.Id.Value, $"answer to {what}", _ => Task.FromResult(done.TrySetResult(result))));
        }

        void Repeat(SimProcess at, Action send)
        {
            if (done.Task.IsCompleted || HasEnded)
                return;
            send();
            at.Context.After(Retransmit, () => Repeat(at, send));
        }
    }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Error;

    void ILogger.Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        Context.Node.World.Require(logLevel < LogLevel.Error, "Tasks Handle Their Exceptions", $"{exception}");

    private sealed record Packet(string What, Func<SimProcess, Task> Arrive)
    {
        public override string ToString() => What;
    }

    private sealed class Receiver(SimProcess process) : UntypedActor
    {
        protected override void OnReceive(object message) => process.Begin(() => ((Packet)message).Arrive(process));
    }
}
