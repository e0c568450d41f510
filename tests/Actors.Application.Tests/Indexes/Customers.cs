using Akka.Persistence;

namespace Actors.Application.Tests.Indexes;

/// <summary>The state, the request and the event of a customer.</summary>
[Name("customer")]
internal sealed record Customer(string? Mail = null, string City = "", int Score = 0, long Cents = 0, string Tags = "")
    : IRequest<Customer>;

[Name("show-customer")] internal sealed record ShowCustomer : IRequest<Customer>;

/// <param name="Then">Recorded after the erasure.</param>
[Name("forget-customer")] internal sealed record ForgetCustomer(Customer? Then = null) : IRequest<Customer>;

/// <summary>Sends the customer to another entity. A return is recorded as a tag.</summary>
[Name("introduce-customer")] internal sealed record IntroduceCustomer(string Id, Customer Customer) : IRequest<Customer>;

[Name("by-mail"), UniqueIndex] internal sealed record ByMail([IndexKey] string? Mail);

[Name("by-city")]
internal sealed record ByCity([IndexKey(Totals = true)] string City, [IndexKey(Descending = true)] int Score, [Summed] long Cents);

[Name("by-tag")] internal sealed record ByTag([IndexKey] string Tag, string City);

[Name("customers")] internal interface ICustomer;

/// <summary>The release without indexes.</summary>
[PersistenceId("customer-{id}")]
internal class PlainCustomer : Entity<Customer>,
    IHandles<Customer, Customer>, IHandles<ShowCustomer, Customer>, IHandles<ForgetCustomer, Customer>,
    IHandles<IntroduceCustomer, Customer>
{
    public Customer Handle(ShowCustomer request) => State;

    public Customer Handle(Customer request)
    {
        Record(request);
        return State;
    }

    public Customer Handle(ForgetCustomer request)
    {
        Erase();
        return request.Then is null ? State : Handle(request.Then);
    }

    public Customer Handle(IntroduceCustomer request)
    {
        Send<IndexedCustomer>(request.Id, request.Customer);
        return State;
    }

    protected override void OnReturned(object message, string reason) => Record(State with { Tags = reason.Replace(' ', '-') });

    protected override Customer Apply(Customer state, object change) => (Customer)change;
}

[PersistenceId("customer-{id}")]
internal sealed class IndexedCustomer : PlainCustomer, IIndexes<Customer, ByMail>, IIndexes<Customer, ByCity>, IIndexes<Customer, ByTag>
{
    public const string BadCity = "Atlantis";

    public static void Index(Customer state, ICollection<ByMail> rows) => rows.Add(new(state.Mail?.ToUpperInvariant()));

    public static void Index(Customer state, ICollection<ByCity> rows) =>
        rows.Add(state.City is BadCity ? throw new KeyNotFoundException("no such city") : new(state.City, state.Score, state.Cents));

    public static void Index(Customer state, ICollection<ByTag> rows)
    {
        foreach (var tag in state.Tags.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            rows.Add(new(tag, state.City));
    }
}

/// <summary>A release that makes other rows under the same name.</summary>
[PersistenceId("customer-{id}")]
internal sealed class PayingCustomer : PlainCustomer, IIndexes<Customer, ByCity>
{
    public static void Index(Customer state, ICollection<ByCity> rows)
    {
        if (state.Cents > 0)
            rows.Add(new(state.City, state.Score, state.Cents));
    }
}

/// <summary>An ordinary actor with the same events.</summary>
internal sealed class CustomerActor : ReceivePersistentActor
{
    public CustomerActor(string id)
    {
        PersistenceId = $"customer-{id}";
        Recover<Customer>(_ => { });
        Command<Customer>(customer => Persist(customer, stored => Sender.Tell(stored, Self)));
    }

    public override string PersistenceId { get; }
}
