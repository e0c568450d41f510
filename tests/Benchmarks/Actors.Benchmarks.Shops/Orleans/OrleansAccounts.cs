using Orleans.Concurrency;
using Orleans.Transactions.Abstractions;

namespace Actors.Benchmarks.Shops;

public interface IAccount : IGrainWithStringKey
{
    [Transaction(TransactionOption.Join)]
    Task Book(long cents);

    [Transaction(TransactionOption.CreateOrJoin), ReadOnly]
    Task<long> Balance();
}

[GenerateSerializer]
public sealed class AccountState
{
    [Id(0)]
    public long Cents { get; set; }
}

/// <summary>Orleans keeps a transactional state in the default store of grains, when it has no store for transactions.</summary>
[Reentrant]
public sealed class Account([TransactionalState("account")] ITransactionalState<AccountState> account) : Grain, IAccount
{
    public Task Book(long cents) => account.PerformUpdate(state => state.Cents += cents);

    public Task<long> Balance() => account.PerformRead(state => state.Cents);
}

/// <summary>It calls the accounts in the order of their ids. Crossed transfers would otherwise wait for the timeout of a lock.</summary>
internal sealed class OrleansAccounts(IGrainFactory grains, ITransactionClient transactions) : IAccounts
{
    public Task TransferAsync(string from, string to, bool readsPrice) => transactions.RunTransaction(TransactionOption.Create, async () =>
    {
        var cents = 1 + (readsPrice ? await BalanceAsync("prices") : 0);
        foreach (var id in new[] { from, to }.Order(StringComparer.Ordinal))
            await grains.GetGrain<IAccount>(id).Book(id == to ? cents : -cents);
    });

    public Task<long> BalanceAsync(string id) => grains.GetGrain<IAccount>(id).Balance();
}
