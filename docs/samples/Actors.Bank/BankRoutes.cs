using System.Text;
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
        bank.MapGet("/accounts/{id}", (ActorSystem system, int id) => AccountOf(system, id).QueryAsync(new Show()));
        bank.MapPut("/accounts/{id}/holds/{name}/{amount:min(1)}", (ActorSystem system, int id, string name, int amount, int seconds) =>
            AccountOf(system, id).SubmitAsync(new Hold(name, amount, TimeSpan.FromSeconds(seconds))));
        bank.MapDelete("/accounts/{id}/holds/{name}", (ActorSystem system, int id, string name) =>
            AccountOf(system, id).SubmitAsync(new Release(name)));
        bank.MapGet("/audit", AuditAsync);
    }

    private static TypedGroup<AccountCommand, Statement> AccountOf(ActorSystem system, int id) =>
        new(system.GetReplication().Keyspace(Account.Keyspace).Of(Encoding.UTF8.GetBytes($"{id}")));

    private static async Task<Audit> AuditAsync(ActorSystem system, IRequiredGroup<OrderBook> book)
    {
        var journal = await PersistenceQuery.Get(system).ReadJournalFor<ReplicatedReadJournal>(ReplicatedReadJournal.Identifier)
            .CurrentAllEvents(Offset.NoOffset()).RunAggregate(0L, (sum, next) => sum + ((Order)next.Event).Amount, system.Materializer());
        var totals = await new TypedGroup<BookCommand, Totals>(book.Group).QueryAsync(new ShowTotals());
        var all = await Task.WhenAll(Enumerable.Range(0, Account.Count).Select(id => AccountOf(system, id).QueryAsync(new Show())));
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
