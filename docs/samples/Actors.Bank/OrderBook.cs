using System.Text.Json.Serialization;
using Actors.Persistence.Projections;
using Actors.Typed;
using Akka.Persistence.Query;

namespace Actors.Bank;

/// <summary>A command for the <see cref="OrderBook"/>.</summary>
[JsonDerivedType(typeof(Order), "order"), JsonDerivedType(typeof(ShowTotals), "show")]
internal abstract record BookCommand;

/// <summary>A customer's order of a transfer. It is also the event in the journal.</summary>
internal sealed record Order(int From, int To, int Amount) : BookCommand;

internal sealed record ShowTotals : BookCommand;

/// <summary>The amounts of all orders, and of those that the paying account has refused.</summary>
public sealed record Totals(long Ordered, long Declined);

/// <summary>A projection of the journal. The offset, the totals and the message to the paying account are one commit.</summary>
internal sealed class OrderBook : MessagingStateMachine<BookCommand, Totals>, IProjection<BookCommand>
{
    public BookCommand? CommandOf(EventEnvelope envelope) => envelope.Event as Order;

    protected override Totals Apply(BookCommand command)
    {
        if (command is Order order)
        {
            Counter("ordered").Add(order.Amount);
            Send(Account.Keyspace, $"{order.From}", new Transfer(order.To, order.Amount));
        }

        return new Totals(Counter("ordered").Value, Counter("declined").Value);
    }

    protected override void OnReturned(ReturnedMessage message) => Counter("declined").Add(message.Read<Transfer>().Amount);
}
