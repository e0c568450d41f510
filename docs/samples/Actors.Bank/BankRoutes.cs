using Actors.Persistence;
using Actors.Typed;
using Akka.Actor;
using Akka.Persistence.Query;
using Akka.Streams;
using Accounts = Actors.Typed.TypedKeyspace<Actors.Bank.AccountCommand, Actors.Bank.Statement>;

namespace Actors.Bank;

/// <summary>The same money as the journal, the projection and the accounts count it. They agree when nothing is under way.</summary>
public sealed record Audit(long Journal, Totals Totals, long Sent, long Returned, long Held, long Balances);

/// <summary>The HTTP API for the bank's customers.</summary>
public static class BankRoutes
{
    private const int Tellers = 10;

    /// <summary>Adds the routes. They have no login.</summary>
    public static void MapBank(this IEndpointRouteBuilder bank)
    {
        bank.MapPost("/transfers/{from}/{to}/{amount:min(1)}", (Entities<Teller> tellers, int from, int to, int amount) =>
            tellers[$"{from % Tellers}"].Ask(new Order(from, to, amount), TimeSpan.FromSeconds(5)));
        bank.MapGet("/accounts/{id}", (Accounts accounts, int id) => accounts.Of($"{id}").QueryAsync(new Show()));
        bank.MapPut("/accounts/{id}/holds/{name}/{amount:min(1)}", (Accounts accounts, int id, string name, int amount, int seconds) =>
            accounts.Of($"{id}").SubmitAsync(new Hold(name, amount, TimeSpan.FromSeconds(seconds))));
        bank.MapDelete("/accounts/{id}/holds/{name}", (Accounts accounts, int id, string name) =>
            accounts.Of($"{id}").SubmitAsync(new Release(name)));
        bank.MapPut("/accounts/{id}/orders/{order}/{amount:min(1)}", (Accounts accounts, int id, string order, int amount) =>
            accounts.Of($"{id}").SubmitAsync(new Pay(order, amount)));
        bank.MapGet("/accounts/{id}/orders", (Accounts accounts, int id) => accounts.Of($"{id}").QueryAsync(new ShowOrders()));
        bank.MapPost("/savings/{from}/transfers/{to}/{amount:min(1)}", (Entities<Savings> savings, int from, int to, int amount) =>
            savings[$"{from}"].Ask(new MoveSavings(to, amount)));
        bank.MapGet("/savings/{id}", (Entities<Savings> savings, int id) => savings[$"{id}"].Ask(new ShowSavings()));
        bank.MapGet("/audit", AuditAsync);
    }

    private static async Task<Audit> AuditAsync(ActorSystem system, Accounts accounts, TypedGroup<Order, long> book)
    {
        var journal = await PersistenceQuery.Get(system).ReadJournalFor<ReplicatedReadJournal>(ReplicatedReadJournal.Identifier)
            .CurrentAllEvents(Offset.NoOffset())
            .RunAggregate(0L, (sum, next) => sum + ((next.Event as Order)?.Amount ?? 0), system.Materializer());
        var totals = await book.QueryAsync(new ShowTotals());
        var all = await Task.WhenAll(Enumerable.Range(0, Account.Count).Select(id => accounts.Of($"{id}").QueryAsync(new Show())));
        return new Audit(journal, totals, all.Sum(a => a.Sent), all.Sum(a => a.Returned), all.Sum(a => a.Held), all.Sum(a => a.Balance));
    }
}
