using Actors.Typed;
using Akka.Actor;
using Akka.Persistence;

namespace Actors.Application.Tests.Unions;

public union TillState(Shut, Trading);

public union TillEvent(Opened, Money);

public union Money(Sold, Refunded);

public union TillMessage(Refund, Bounce);

public union TillEffect(PrintReceipt, Ring);

public union Verdict(Accepted, Declined, long);

public union Payment(Card, string, int[]);

public sealed record Card(long Cents);

[Name("till-shut")] public sealed record Shut;

[Name("till-trading")] public sealed record Trading(long Cents, Payment? Last = null);

[Name("till-opened")] public sealed record Opened;

[Name("till-sold")] public sealed record Sold(long Cents, Payment With);

[Name("till-refunded")] public sealed record Refunded(long Cents);

[Name("till-refund")] public sealed record Refund(long Cents);

[Name("till-bounce")] public sealed record Bounce;

[Name("till-print")] public sealed record PrintReceipt(long Cents);

[Name("till-ring")] public sealed record Ring;

[Name("till-accepted")] public sealed record Accepted(Payment With);

[Name("till-declined")] public sealed record Declined(string Reason);

[Name("till-open")] public sealed record OpenTill : IRequest<TillState>;

[Name("till-look")] public sealed record Look : IRequest<TillState>;

[Name("till-sell")] public sealed record Sell(long Cents, Payment With) : IRequest<Verdict>;

/// <summary>The till sends, schedules and emits a union, and gets a message back.</summary>
[Name("till-spread")] public sealed record Spread(string Other) : IRequest<Verdict>;

/// <summary>Its state, events, messages, effects and replies are unions.</summary>
[PersistenceId("till-{id}")]
public sealed class Till : Entity<TillState, TillEffect>.WithEvents<TillEvent>,
    IHandles<OpenTill, TillState>, IHandles<Look, TillState>, IHandles<Sell, Verdict>, IHandles<Spread, Verdict>, IHandles<TillMessage>
{
    /// <summary>Counts for the one till with the id "counted".</summary>
    [Derived]
    public static int Applied { get; private set; }

    protected override TillState Initial => new Shut();

    public TillState Handle(Look request) => State;

    public TillState Handle(OpenTill request)
    {
        Record(new Opened(), "openings");
        return State;
    }

    public Verdict Handle(Sell request)
    {
        if (State is Shut)
            return new Declined("shut");
        Record(new Money(new Sold(request.Cents, request.With)));
        return new Accepted(request.With);
    }

    public Verdict Handle(Spread request)
    {
        Send<Till>(request.Other, new TillMessage(new Refund(1)));
        Send<Till>(request.Other, new TillMessage(new Bounce()));
        Schedule("refund", TimeSpan.Zero, new TillMessage(new Refund(10)));
        Emit(new PrintReceipt(100));
        return 4L;
    }

    public void Handle(TillMessage message) => Record(new Money(message switch
    {
        Refund refund => new Refunded(refund.Cents),
        Bounce => throw Refuse("bounced"),
    }));

    protected override void OnReturned(ReturnedMessage message) =>
        Record(new Money(new Refunded(message.Read<TillMessage>() is Bounce ? 1_000 : 0)));

    protected override TillState Apply(TillState state, TillEvent change)
    {
        if (Id is "counted")
            Applied++;
        var trading = state is Trading open ? open : new Trading(0);
        return change switch
        {
            Opened => trading,
            Money money => money switch
            {
                Sold sold => new Trading(trading.Cents + sold.Cents, sold.With),
                Refunded refunded => trading with { Cents = trading.Cents - refunded.Cents },
            },
        };
    }
}

/// <summary>The till of a release without unions as its state and its events.</summary>
[PersistenceId("till-{id}")]
public sealed class PlainTill : Entity<Trading>, IHandles<Look, TillState>, IHandles<Sell, Verdict>
{
    protected override Trading Initial => new(0);

    public TillState Handle(Look request) => State;

    public Verdict Handle(Sell request)
    {
        Record(new TillEvent(new Money(new Sold(request.Cents, request.With))));
        return State.Cents;
    }

    protected override Trading Apply(Trading state, object change) => change is Sold sold ? new(state.Cents + sold.Cents) : state;
}

public sealed class Printer : IEffectHandler<TillEffect, TillMessage>
{
    public Task<TillMessage> HandleAsync(Effect<TillEffect> effect, CancellationToken cancellation) =>
        Task.FromResult<TillMessage>(new Refund(effect.Value is PrintReceipt receipt ? receipt.Cents : 0));
}

/// <summary>Answers with a union or its case, and tries to store a union.</summary>
public sealed class OrdinaryTill : ReceivePersistentActor
{
    public OrdinaryTill(string id)
    {
        PersistenceId = $"ordinary-till-{id}";
        Command<Look>(_ => Sender.Tell(new TillState(new Trading(7))));
        Command<OpenTill>(_ => Sender.Tell(new Shut()));
        Command<Sell>(_ => Persist(new TillEvent(new Opened()), _ => Sender.Tell(0L)));
    }

    public override string PersistenceId { get; }
}
