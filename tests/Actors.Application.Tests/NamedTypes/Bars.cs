using Actors.Application.Tests.Durable;
using Actors.Replication;
using Actors.Typed;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace Actors.Application.Tests.Upgrading;

[Name("bar-spent-1")] internal sealed record SpentV1(int Euros);
[Name("bar-spent-2")] internal sealed record SpentV2(long Cents);
[Name("bar-spent-3")] internal sealed record Spent(long Cents, string Currency = "EUR");
[Name("bar-spend-1")] internal sealed record SpendV1(int Euros) : IRequest<Tab>;
[Name("bar-spend-2")] internal sealed record Spend(long Cents) : IRequest<Tab>;
[Name("bar-tab-1")] internal sealed record TabV1(int Euros);

/// <param name="Digest">Depends on the order of the events.</param>
[Name("bar-tab-2")]
internal sealed record Tab(long Cents = 0, long Digest = 0)
{
    public static Tab Of(params IEnumerable<int> euros) => euros.Aggregate(new Tab(), (tab, next) => tab.With(100L * next));

    public Tab With(long cents) => new(Cents + cents, unchecked((31 * Digest) + cents));
}

internal enum Verb { Look, Record, Schedule, Send, Emit, Compact }

/// <param name="Version">That of the events.</param>
[Name("bar-order")]
internal sealed record Order(Verb Verb, int Euros = 0, int Times = 1, int Version = 1) : IRequest<Tab>
{
    public const string Tag = "odd";

    public static readonly Order Look = new(Verb.Look);

    public object ToEvent() => Version switch
    {
        1 => new SpentV1(Euros),
        2 => new SpentV2(100L * Euros),
        _ => new Spent(100L * Euros),
    };

    public object ToTaggedEvent() => int.IsOddInteger(Euros) ? new Tagged(ToEvent(), [Tag]) : ToEvent();
}

internal static class BarUpgrades
{
    public static readonly Action<ActorsBuilder>[] Each =
    [
        app => app.Upgrade<SpentV2, Spent>(old => new(old.Cents)),
        app => app.Upgrade<SpentV1, SpentV2>(old => new(100L * old.Euros)),
        app => app.Upgrade<SpendV1, Spend>(old => new(100L * old.Euros)),
    ];

    public static void All(ActorsBuilder app) => Array.ForEach(Each, upgrade => upgrade(app));
}

/// <summary>What all releases have. Its messages, timers and effects have the old type.</summary>
internal abstract class Bar<TEffect> : Entity<Tab, TEffect>, IHandles<Order, Tab> where TEffect : notnull
{
    public Tab Handle(Order order)
    {
        var message = new SpendV1(order.Euros);
        for (var i = 0; i < order.Times; i++)
        {
            switch (order.Verb)
            {
                case Verb.Record: Record(order.ToTaggedEvent()); break;
                case Verb.Schedule: Schedule($"{order.Euros}-{i}", TimeSpan.Zero, message); break;
                case Verb.Send: SendToBob(message); break;
                case Verb.Emit: Emit((TEffect)(object)message); break;
            }
        }

        return State;
    }

    protected abstract void SendToBob(object message);
}

/// <summary>The first release. It fails for each newer event.</summary>
[PersistenceId("book-{id}")]
internal sealed class OldBar(Knobs knobs) : Bar<SpendV1>, IHandles<SpendV1, Tab>
{
    public const int Unlucky = 13;

    public Tab Handle(SpendV1 request)
    {
        Record(request.Euros == Unlucky ? throw new CommandRejectedException("unlucky") : new SpentV1(request.Euros));
        return State;
    }

    protected override void SendToBob(object message) => Send<OldBar>("bob", message);

    protected override Tab Apply(Tab state, object change)
    {
        knobs.CountApply();
        return state.With(100L * ((SpentV1)change).Euros);
    }
}

/// <summary>The last release. It has no code for an old event or request.</summary>
[PersistenceId("book-{id}")]
internal class NewBar(Knobs knobs) : Bar<Spend>, IHandles<Spend, Tab>
{
    public Tab Handle(Spend request)
    {
        Record(EventOf(request.Cents));
        return State;
    }

    protected virtual object EventOf(long cents) => new Spent(cents);

    protected override void SendToBob(object message) => Send<NewBar>("bob", message);

    protected override void OnReturned(ReturnedMessage message) => Record(EventOf(-message.Read<Spend>().Cents));

    protected override Tab Apply(Tab state, object change)
    {
        knobs.CountApply();
        return state.With(((Spent)change).Cents);
    }

    protected override Tab ConvertSnapshot(object? snapshot, int version) => (Tab)snapshot!;
}

/// <summary>The release between them, which still records the old event.</summary>
[PersistenceId("book-{id}")]
internal sealed class InterimBar(Knobs knobs) : NewBar(knobs)
{
    protected override object EventOf(long cents) => new SpentV1((int)(cents / 100));
}

/// <summary>It recovers only from the newest types, and stores an old snapshot.</summary>
internal sealed class OrdinaryBar : ReceivePersistentActor
{
    private Tab _tab = new();
    private IActorRef _caller = ActorRefs.Nobody;

    public OrdinaryBar(string id)
    {
        PersistenceId = $"book-{id}";
        Recover<Spent>(spent => _tab = _tab.With(spent.Cents));
        Recover<SnapshotOffer>(offer => _tab = (Tab)offer.Snapshot);
        Command<SaveSnapshotSuccess>(_ => DeleteMessages(LastSequenceNr));
        Command<DeleteMessagesSuccess>(_ => _caller.Tell(_tab));
        Command<Order>(order => order.Verb is Verb.Look, _ => Sender.Tell(_tab));
        Command<Order>(order => order.Verb is Verb.Compact, _ =>
        {
            _caller = Sender;
            SaveSnapshot(new TabV1((int)(_tab.Cents / 100)));
        });
        Command<Order>(order => Persist(order.ToTaggedEvent(), _ =>
        {
            _tab = _tab.With(100L * order.Euros);
            Sender.Tell(_tab);
        }));
    }

    public override string PersistenceId { get; }
}
