using Actors.Replication;
using Actors.Simulator;
using Actors.Typed;

namespace Actors.SimulatedBank;

[Name("reserve")] public sealed record Reserve(int Number, int Milliseconds) : IRequest<Entries>;
[Name("expire")] public sealed record Expire(int Number, DateTimeOffset Due);
[Name("charge")] public sealed record Charge(int Number);
[Name("charged")] public sealed record Charged(int Number);

/// <param name="Numbers">That of each hold, and its negative for the expiry or the sale.</param>
[Name("seats")] public sealed record Seats(List<int> Numbers);

/// <summary>A seat booking with a mutable state. The result of a payment races with the timer of its hold.</summary>
public sealed class Show(Witness witness, SimulatedNode node)
    : Entity<Seats, Charge>, IHandlesAsync<Reserve, Entries>, IHandles<GetEntries, Entries>, IHandles<Expire>, IHandles<Charged>
{
    private const int MostHolds = 3;

    protected override Seats Initial => new([]);

    private DateTimeOffset TrueTime => DateTimeOffset.UtcNow - node.ClockError;

    public Entries Handle(GetEntries request) => new([.. State.Numbers]);

    public async Task<Entries> HandleAsync(Reserve request)
    {
        var time = TimeSpan.FromMilliseconds(request.Milliseconds);
        Record(new Booked(request.Number, 0));
        Schedule($"{request.Number}", time, new Expire(request.Number, TrueTime + time));
        await Task.Delay(request.Number % 20);
        if (request.Number % 2 == 0)
            Emit(new Charge(request.Number));
        return State.Numbers.Sum(Math.Sign) <= MostHolds ? new([.. State.Numbers]) : throw new CommandRejectedException("sold out");
    }

    public void Handle(Expire message)
    {
        witness.Require(TrueTime >= message.Due, "No Timer Is Early", $"{message}");
        Record(new Booked(-message.Number, 0));
    }

    public void Handle(Charged message)
    {
        witness.Require(State.Numbers.Contains(message.Number), "All Or Nothing", $"{message} has no hold");
        if (!State.Numbers.Contains(-message.Number))
            Record(new Booked(-message.Number, 0));
        Cancel($"{message.Number}");
    }

    protected override Seats Apply(Seats state, object change)
    {
        state.Numbers.Add(((Booked)change).Number);
        return state;
    }
}

public sealed class Payments(Witness witness) : IEffectHandler<Charge, Charged>
{
    public async Task<Charged?> HandleAsync(Effect<Charge> effect, CancellationToken cancellation)
    {
        var number = effect.Value.Number;
        witness.Require(witness.Charges.GetValueOrDefault(effect.Id, number) == number, "An Effect Has Its Own Id", $"{effect}");
        witness.Charges[effect.Id] = number;
        await Task.Delay(number * 37 % 500, cancellation);
        return new Charged(number);
    }
}
