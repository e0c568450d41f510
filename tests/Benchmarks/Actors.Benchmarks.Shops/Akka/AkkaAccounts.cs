namespace Actors.Benchmarks.Shops;

[Name("transfer")] public sealed record Transfer(string To, bool ReadsPrice) : IRequest<Balance>;

[Name("booking")] public sealed record Booking(long Cents) : IRequest<Balance>;

[Name("get-balance")] public sealed record GetBalance : IRequest<Balance>;

[Name("balance")] public sealed record Balance(long Cents = 0);

public sealed class Account(Entities<Account> accounts) : Entity<Balance>.WithEvents<Booking>,
    IHandlesAsync<Transfer, Balance>, IHandles<Booking, Balance>, IHandles<GetBalance, Balance>
{
    [Transactional]
    public async Task<Balance> HandleAsync(Transfer request)
    {
        var cents = 1 + (request.ReadsPrice ? (await accounts["prices"].Ask(new GetBalance())).Cents : 0);
        await accounts[request.To].Ask(new Booking(cents));
        return Handle(new Booking(-cents));
    }

    public Balance Handle(Booking request)
    {
        Record(request);
        return State;
    }

    public Balance Handle(GetBalance request) => State;

    protected override Balance Apply(Balance state, Booking change) => new(state.Cents + change.Cents);
}

internal sealed class AkkaAccounts(Entities<Account> accounts) : IAccounts
{
    public Task TransferAsync(string from, string to, bool readsPrice) => accounts[from].Ask(new Transfer(to, readsPrice));

    public async Task<long> BalanceAsync(string id) => (await accounts[id].Ask(new GetBalance())).Cents;
}
