using System.Collections.Immutable;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.SimulatedBank;

/// <summary>Reads one list, appends a number unless that is 0, and then visits other lists. No list below is this one.</summary>
[Name("list-visit")]
public sealed record Visit(string List, int Number, Visit[] Below) : IRequest<Sights>
{
    public int Cents { get; init; }

    /// <summary>True when the handler refuses in the end. The handler above catches that.</summary>
    public bool Refuses { get; init; }

    public bool HasToken { get; init; }

    /// <summary>This visit and those below it, without the refused ones.</summary>
    public IEnumerable<Visit> Kept() => Refuses ? [] : Below.SelectMany(visit => visit.Kept()).Prepend(this);

    public IEnumerable<Visit> All() => Below.SelectMany(visit => visit.All()).Prepend(this);
}

[Name("list-transaction")] public sealed record Transact(Visit Root) : IRequest<Sights>;

/// <summary>A timer runs the transaction.</summary>
[Name("list-plan")] public sealed record Plan(Visit Root) : IRequest<Sights>;

[Name("list-show")] public sealed record ShowNumbers : IRequest<FixedNumbers>;

/// <summary>A list before a visit.</summary>
/// <param name="Number">The one that the visit has appended; 0 for a read.</param>
public sealed record Sight(string List, int Length, long Hash, long Cents, int Number)
{
    public static long HashOf(IEnumerable<int> numbers) => numbers.Aggregate(0L, (hash, number) => unchecked((hash * 1_000_003) + number));
}

[Name("list-sights")] public sealed record Sights(Sight[] All);

[Name("list-added")] public sealed record Added(int Number, int Cents);

[Name("fixed-list")] public sealed record FixedNumbers(ImmutableList<int> Numbers, long Cents);

[Name("mutable-list")]
public sealed class MutableNumbers
{
    public List<int> Numbers { get; set; } = [];

    public long Cents { get; set; }
}

/// <summary>Finds a list by its name. Those that begin with <c>m</c> have a mutable state.</summary>
public sealed class Lists(Entities<FixedList> fixedLists, Entities<MutableList> mutableLists, Action? beforeCommit = null)
{
    /// <summary>This list gets a message for each number of the others.</summary>
    public const string Copies = "copies";

    public EntityRef this[string name] => name[0] == 'm' ? mutableLists[name] : fixedLists[name];

    public static ActorsBuilder AddTo(ActorsBuilder app) =>
        app.AddEntity<FixedList>("fixed-lists", shards: 4).AddEntity<MutableList>("mutable-lists", shards: 3);

    public void NoteCommit() => beforeCommit?.Invoke();

    public Task<Sights> RunAsync(Visit root, Manner manner) => manner switch
    {
        Manner.Plain => this[root.List].Ask(root),
        Manner.Timer => this[root.List].Ask(new Plan(root)),
        _ => this[root.List].Ask(new Transact(root)),
    };
}

public enum Manner
{
    Transaction,

    /// <summary>A request without the mark, which visits only its own list.</summary>
    Plain,
    Timer,
}

public abstract class NumberList<TState>(Lists lists) : Entity<TState>.WithEvents<Added>,
    IHandlesAsync<Visit, Sights>, IHandlesAsync<Transact, Sights>, IHandles<Plan, Sights>, IHandles<ShowNumbers, FixedNumbers>,
    IHandles<Added> where TState : notnull
{
    protected abstract IReadOnlyList<int> Numbers { get; }

    protected abstract long Cents { get; }

    [Transactional]
    public async Task<Sights> HandleAsync(Transact request)
    {
        var sights = await HandleAsync(request.Root);
        lists.NoteCommit();
        return sights;
    }

    public async Task<Sights> HandleAsync(Visit request)
    {
        List<Sight> sights = [new(request.List, Numbers.Count, Sight.HashOf(Numbers), Cents, request.Number)];
        if (request.Number != 0)
        {
            Record(new Added(request.Number, request.Cents));
            Send<FixedList>(Lists.Copies, new Added(request.Number, Cents: 0));
        }

        foreach (var visit in request.Below)
            sights.AddRange(await AskAsync(visit));
        if (request.Refuses)
            Refuse("the visit is refused");
        return new Sights([.. sights]);
    }

    public Sights Handle(Plan request)
    {
        Schedule($"t{request.Root.Number}", TimeSpan.Zero, new Transact(request.Root));
        return new Sights([]);
    }

    public FixedNumbers Handle(ShowNumbers request) => new([.. Numbers], Cents);

    public void Handle(Added message) => Record(message);

    private async Task<Sight[]> AskAsync(Visit visit)
    {
        try
        {
            return (await lists[visit.List].Ask(visit, token: visit.HasToken ? $"t{visit.Number}" : null)).All;
        }
        catch (OperationFailedException e) when (e.Outcome is Outcome.Failed && visit.Refuses)
        {
            return [];
        }
    }
}

public sealed class FixedList(Lists lists) : NumberList<FixedNumbers>(lists)
{
    protected override FixedNumbers Initial => new([], Cents: 0);

    protected override IReadOnlyList<int> Numbers => State.Numbers;

    protected override long Cents => State.Cents;

    protected override FixedNumbers Apply(FixedNumbers state, Added change) =>
        new(state.Numbers.Add(change.Number), state.Cents + change.Cents);
}

public sealed class MutableList(Lists lists) : NumberList<MutableNumbers>(lists)
{
    protected override IReadOnlyList<int> Numbers => State.Numbers;

    protected override long Cents => State.Cents;

    protected override MutableNumbers Apply(MutableNumbers state, Added change)
    {
        state.Numbers.Add(change.Number);
        state.Cents += change.Cents;
        return state;
    }
}
