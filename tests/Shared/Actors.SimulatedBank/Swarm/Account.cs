using System.Collections.Immutable;
using Actors.Replication;
using Actors.Typed;

namespace Actors.SimulatedBank;

[Name("pay")] public sealed record Pay(int Number, string To, long Cents) : IRequest<Entries>;
[Name("credit")] public sealed record Credit(int Number, long Cents);

/// <param name="Number">That of a payment, or its negative for the credit or the refund.</param>
[Name("booked")] public sealed record Booked(int Number, long Cents);
[Name("statement")] public sealed record Statement(long Cents, ImmutableList<int> Numbers);

/// <summary>A bank account with an immutable state. It has no guard of its own against a repeated or lost message.</summary>
public sealed class Account
    : Entity<Statement>, IHandles<Pay, Entries>, IHandles<GetEntries, Entries>, IHandles<GetBalance, long>, IHandles<Credit>
{
    public const long OpeningCents = 100;

    protected override Statement Initial => new(OpeningCents, []);

    public static bool IsRefused(int payment) => payment % 5 == 0;

    public long Handle(GetBalance request) => State.Cents;

    public Entries Handle(GetEntries request) => new([.. State.Numbers]);

    public Entries Handle(Pay request)
    {
        Record(new Booked(request.Number, -request.Cents));
        Send<Account>(request.To, new Credit(request.Number, request.Cents));
        return State.Cents >= 0 ? new([.. State.Numbers]) : throw new CommandRejectedException("not enough money");
    }

    public void Handle(Credit message)
    {
        Record(new Booked(-message.Number, message.Cents));
        if (IsRefused(message.Number))
            throw new CommandRejectedException("the credit is not welcome");
    }

    protected override void OnReturned(ReturnedMessage message) =>
        Record(new Booked(-message.Read<Credit>().Number, message.Read<Credit>().Cents));

    protected override Statement Apply(Statement state, object change) =>
        new(state.Cents + ((Booked)change).Cents, state.Numbers.Add(((Booked)change).Number));
}
