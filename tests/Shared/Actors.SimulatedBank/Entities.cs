using Actors.Persistence;
using Actors.Typed;
using Akka.Actor;
using Akka.Persistence;

namespace Actors.SimulatedBank;

// The setting Bug plants one of four bugs. Without it, these entities are right.

[Name("deposit")] public sealed record Deposit(Guid RequestId) : IRequest<long>;
[Name("get-balance")] public sealed record GetBalance : IRequest<long>;
[Name("book")] public sealed record Book(string Key);
[Name("begin")] public sealed record Begin(int Seconds = 0) : IRequest<string>;
[Name("get-state")] public sealed record GetState : IRequest<string>;
[Name("step")] public sealed record Progress(string State, DateTimeOffset Until = default);

public sealed class Wallet : ReceivePersistentActor
{
    private readonly RequestMemory _requests = new(Context);
    private long _amount;

    public Wallet(string id, IConfiguration settings)
    {
        PersistenceId = $"wallet-{id}";
        Recover<Deposit>(deposit => Apply(deposit));
        Recover<Book>(_ => { });
        Command<GetBalance>(_ => Sender.Tell(_amount));
        Command<Book>(book => Persist(book, booked => Sender.Tell(booked)));
        Command<Deposit>(deposit =>
        {
            if (settings["Bug"] is not "repeat" && !_requests.Admit(deposit.RequestId))
                return;
            var repliesEarly = settings["Bug"] is "early";
            if (repliesEarly)
                Sender.Tell(Apply(deposit));
            Persist(deposit, repliesEarly ? _ => { } : stored => Sender.Tell(Apply(stored)));
        });
    }

    public override string PersistenceId { get; }

    private long Apply(Deposit deposit)
    {
        _requests.Remember(deposit.RequestId, ++_amount);
        return _amount;
    }
}

/// <summary>A saga: started, withdrawn, done.</summary>
public sealed class Transfer : ReceivePersistentActor, IWithTimers
{
    private string _state = "unknown";

    public Transfer(string id, Entities<Wallet> wallets, IConfiguration settings)
    {
        PersistenceId = $"transfer-{id}";
        Recover<Progress>(step => _state = step.State);
        Recover<RecoveryCompleted>(_ => settings["Bug"] is not "saga" || _state is "started", _ => Continue());
        Command<GetState>(_ => Sender.Tell(_state));
        Command<Begin>(_ => _state is not "unknown", _ => Sender.Tell(_state));
        Command<Begin>(_ => Persist(new Progress("started"), step =>
        {
            Sender.Tell(step.State);
            Take(step);
        }));
        Command<Book>(booked => booked.Key == _state, _ => Persist(new Progress(_state is "started" ? "withdrawn" : "done"), Take));
        Command<string>(_ => Continue());

        void Take(Progress step)
        {
            _state = step.State;
            Continue();
        }

        void Continue()
        {
            if (_state is "unknown" or "done")
                return;
            wallets[$"{_state}{id[^1]}"].Tell(new Book(_state));
            Timers.StartSingleTimer("again", "again", TimeSpan.FromSeconds(1));
        }
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public override string PersistenceId { get; }
}

/// <summary>Holds something until a deadline.</summary>
public sealed class Hold : ReceivePersistentActor, IWithTimers
{
    private Progress _step = new("unknown");

    public Hold(string id, IConfiguration settings)
    {
        PersistenceId = $"hold-{id}";
        Recover<Progress>(step => _step = step);
        Recover<RecoveryCompleted>(_ => settings["Bug"] is not "timer" && _step.State is "held", _ => Arm());
        Command<GetState>(_ => Sender.Tell(_step.State));
        Command<Begin>(_ => _step.State is not "unknown", _ => Sender.Tell(_step.State));
        Command<Begin>(begin => Persist(new Progress("held", DateTimeOffset.UtcNow.AddSeconds(begin.Seconds)), held =>
        {
            _step = held;
            Arm();
            Sender.Tell(held.State);
        }));
        Command<Progress>(done => Persist(done, _ => _step = done));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public override string PersistenceId { get; }

    private void Arm() =>
        Timers.StartSingleTimer("end", new Progress("done"), new TimeSpan(Math.Max(1, (_step.Until - DateTimeOffset.UtcNow).Ticks)));
}

/// <summary>A command sets a timer of so many days. Each answers how many timers have fired.</summary>
public sealed class Deadline : MessagingStateMachine<int, long, string>
{
    private const int Fire = -1;

    protected override bool RunsOnce => true;

    protected override long Apply(int command)
    {
        if (command > 0)
            Schedule("end", TimeSpan.FromDays(command), Fire);
        return Counter("fired").Add(command is Fire ? 1 : 0);
    }
}
