using Actors.Persistence.Projections;
using Actors.Typed;
using Akka.Persistence.Query;

namespace Actors.Bank;

/// <summary>A customer's order of a transfer. It is also the event in the journal.</summary>
[Name("order")]
internal sealed record Order(int From, int To, int Amount) : IRequest<Order>;

internal sealed record ShowTotals : IQuery<Totals>;

/// <summary>The amounts of all orders, and of those that the paying account has refused.</summary>
public sealed record Totals(long Ordered, long Declined);

/// <summary>A projection of the journal. The offset, the totals and the message to the paying account are one commit.</summary>
internal sealed class OrderBook : MessagingStateMachine<Order, long>, IProjection<Order>, IAnswers<ShowTotals, Totals>
{
    protected override bool RunsOnce => true;

    public Order? CommandOf(EventEnvelope envelope) => envelope.Event as Order;

    public Totals Answer(ShowTotals query) => new(Counter("ordered").Value, Counter("declined").Value);

    protected override long Apply(Order command)
    {
        Send(Account.Keyspace, $"{command.From}", new Transfer(command.To, command.Amount));
        return Counter("ordered").Add(command.Amount);
    }

    protected override void OnReturned(ReturnedMessage message) => Counter("declined").Add(message.Read<Transfer>().Amount);
}
