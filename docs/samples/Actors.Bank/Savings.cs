namespace Actors.Bank;

[Name("move-savings")] internal sealed record MoveSavings(int To, int Amount) : IRequest<SavingsBalance>;

/// <summary>It is also the event in the journal.</summary>
[Name("book-savings")] internal sealed record BookSavings(int Amount) : IRequest<SavingsBalance>;

[Name("show-savings")] internal sealed record ShowSavings : IRequest<SavingsBalance>;

[Name("savings")] internal sealed record SavingsBalance(long Amount = 100);

/// <summary>A savings account. Nobody sees the money of a transfer in both accounts, or in neither.</summary>
internal sealed class Savings(Entities<Savings> accounts) : Entity<SavingsBalance>.WithEvents<BookSavings>,
    IHandlesAsync<MoveSavings, SavingsBalance>, IHandles<BookSavings, SavingsBalance>, IHandles<ShowSavings, SavingsBalance>
{
    [Transactional]
    public async Task<SavingsBalance> HandleAsync(MoveSavings request)
    {
        if ($"{request.To}" == Id)
            Refuse("a transfer needs two accounts");
        Handle(new BookSavings(-request.Amount));
        await accounts[$"{request.To}"].Ask(new BookSavings(request.Amount));
        return State;
    }

    public SavingsBalance Handle(BookSavings request)
    {
        if (State.Amount + request.Amount < 0)
            Refuse($"savings account {Id} has only {State.Amount}");
        Record(request);
        return State;
    }

    public SavingsBalance Handle(ShowSavings request) => State;

    protected override SavingsBalance Apply(SavingsBalance state, BookSavings change) => new(state.Amount + change.Amount);
}
