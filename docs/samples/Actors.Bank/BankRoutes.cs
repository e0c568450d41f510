using Actors.Hosting;
using Actors.Persistence;
using Actors.Replication.Operations;
using Actors.Typed;
using Akka.Actor;
using Akka.Hosting;
using Akka.Persistence.Query;
using Akka.Streams;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Accounts = Actors.Typed.TypedKeyspace<Actors.Bank.AccountCommand, Actors.Bank.Statement>;

namespace Actors.Bank;

/// <summary>The same money as the journal, the projection and the accounts count it. They agree when nothing is under way.</summary>
public sealed record Audit(long Journal, Totals Totals, long Sent, long Returned, long Held, long Balances);

/// <summary>The HTTP API for the bank's customers.</summary>
internal static class BankRoutes
{
    public static void MapBank(this IEndpointRouteBuilder routes)
    {
        var bank = routes.MapGroup("").AddEndpointFilter(ExplainAsync);
        bank.MapPost("/transfers/{from}/{to}/{amount:min(1)}", (IRequiredActor<Teller> teller, int from, int to, int amount) =>
            teller.ActorRef.Ask<Order>(new Order(from, to, amount), TimeSpan.FromSeconds(5)));
        bank.MapGet("/accounts/{id}", (Accounts accounts, int id) => accounts.Of($"{id}").QueryAsync(new Show()));
        bank.MapPut("/accounts/{id}/holds/{name}/{amount:min(1)}", (Accounts accounts, int id, string name, int amount, int seconds) =>
            accounts.Of($"{id}").SubmitAsync(new Hold(name, amount, TimeSpan.FromSeconds(seconds))));
        bank.MapDelete("/accounts/{id}/holds/{name}", (Accounts accounts, int id, string name) =>
            accounts.Of($"{id}").SubmitAsync(new Release(name)));
        bank.MapPut("/accounts/{id}/orders/{order}/{amount:min(1)}", (Accounts accounts, int id, string order, int amount) =>
            accounts.Of($"{id}").SubmitAsync(new Pay(order, amount)));
        bank.MapGet("/accounts/{id}/orders", (Accounts accounts, int id) => accounts.Of($"{id}").QueryAsync(new ShowOrders()));
        bank.MapGet("/audit", AuditAsync);
    }

    private static async Task<Audit> AuditAsync(ActorSystem system, Accounts accounts, IRequiredGroup<OrderBook> book)
    {
        var journal = await PersistenceQuery.Get(system).ReadJournalFor<ReplicatedReadJournal>(ReplicatedReadJournal.Identifier)
            .CurrentAllEvents(Offset.NoOffset()).RunAggregate(0L, (sum, next) => sum + ((Order)next.Event).Amount, system.Materializer());
        var totals = await new TypedGroup<Order, long>(book.Group).QueryAsync(new ShowTotals());
        var all = await Task.WhenAll(Enumerable.Range(0, Account.Count).Select(id => accounts.Of($"{id}").QueryAsync(new Show())));
        return new Audit(journal, totals, all.Sum(a => a.Sent), all.Sum(a => a.Returned), all.Sum(a => a.Held), all.Sum(a => a.Balance));
    }

    private static async ValueTask<object?> ExplainAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        try
        {
            return await next(context);
        }
        catch (Exception e) when (e is OperationFailedException or AskTimeoutException)
        {
            return Results.Text(e.Message, statusCode: e is OperationFailedException { Outcome: Replication.Outcome.Failed } ? 409 : 503);
        }
    }
}
