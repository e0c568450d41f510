using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Actors.Replication;
using Actors.Typed;

namespace Actors.Application.Tests.Durable;

internal enum Ending { Reply, Refusal, Exception }

/// <summary>How a handler records its events.</summary>
internal enum Style { AtOnce, AfterAwaits, InAsyncVoid }

[Name("kind-step")] internal sealed record Step(int[] Numbers, Style Style = default, Ending Ending = default) : IRequest<string>;
[Name("kind-stepped")] internal sealed record Stepped(int Number);

/// <summary>One kind of state. A test gives the same numbers to an entity and, as the oracle, to an object without a host.</summary>
internal interface IStateKind
{
    IStateKind With(int number);

    /// <summary>All that a handler can see of the state.</summary>
    string Describe();
}

internal abstract class KindEntity<TState>(Knobs knobs) : Entity<TState>, IHandlesAsync<Step, string> where TState : IStateKind
{
    protected override int Version => knobs.Version;

    [TrustedCode]
    public async Task<string> HandleAsync(Step request)
    {
        if (request.Style is Style.InAsyncVoid)
            Array.ForEach([request], async _ => await RecordAllAsync(request));
        else
            await RecordAllAsync(request);
        return Describe();
    }

    protected virtual string Describe() => State.Describe();

    protected override TState Apply(TState state, object change) => (TState)state.With(((Stepped)change).Number);

    private async Task RecordAllAsync(Step step)
    {
        foreach (var number in step.Numbers)
        {
            if (step.Style is Style.AfterAwaits)
                await Task.Yield();
            Record(new Stepped(number));
        }

        if (step.Ending is not Ending.Reply)
            throw step.Ending is Ending.Refusal ? new CommandRejectedException("no") : new FormatException("broken");
    }
}

internal sealed class KindOf<TState>(Knobs knobs) : KindEntity<TState>(knobs) where TState : IStateKind, new()
{
    protected override TState Initial { get; } = new();
}

/// <summary>Its state is immutable and empty, and a field of the class has the data.</summary>
internal sealed class KindInField(Knobs knobs) : KindEntity<Immutable>(knobs)
{
    private readonly Mutable _data = new();

    protected override string Describe() => _data.Describe();

    protected override Immutable Apply(Immutable state, object change)
    {
        _data.With(((Stepped)change).Number);
        return state;
    }
}

internal sealed class KindWithSubtypes(Knobs knobs) : KindEntity<Phase>(knobs)
{
    protected override Phase Initial => new Even(0);
}

[Name("kind-immutable")]
internal sealed record Immutable : IStateKind
{
    public ImmutableList<int> Numbers { get; init; } = [];

    public IStateKind With(int number) => new Immutable { Numbers = Numbers.Add(number) };

    public string Describe() => string.Join(' ', Numbers);
}

[Name("kind-mutable")]
internal sealed class Mutable : IStateKind
{
    [Derived]
    private string? _text;

    public Dictionary<int, List<int>> ByRest { get; set; } = [];

    public long Age => System.Diagnostics.Stopwatch.GetTimestamp() + ByRest.Count;

    public IStateKind With(int number)
    {
        ByRest.TryAdd(number % 5, []);
        ByRest[number % 5].Add(number);
        _text = null;
        return this;
    }

    public string Describe() => _text ??= string.Join(", ", ByRest.Select(pair => string.Join(' ', pair.Value)));
}

[Name("kind-struct")]
internal readonly record struct Valued(long Hash) : IStateKind
{
    public IStateKind With(int number) => new Valued(unchecked((31 * Hash) + number));

    public string Describe() => $"{Hash}";
}

internal abstract record Phase : IStateKind
{
    public abstract IStateKind With(int number);

    public string Describe() => ToString();
}

[Name("kind-even")]
internal sealed record Even(long Sum) : Phase
{
    public override IStateKind With(int number) => new Odd(Sum + number, number);
}

[Name("kind-odd")]
internal sealed record Odd(long Sum, int Last) : Phase
{
    public override IStateKind With(int number) => new Even(Sum + (Last * number));
}

[Name("kind-ignoring")]
internal sealed class Ignoring : IStateKind
{
    [JsonIgnore]
    public long Sum { get; set; }

    public IStateKind With(int number) => new Ignoring { Sum = Sum + number + 1 };

    public string Describe() => $"{Sum}";
}

[Name("kind-private")]
internal sealed class Secretive : IStateKind
{
    private long _sum;

    public int Count { get; set; }

    public IStateKind With(int number) => new Secretive { _sum = _sum + number + 1, Count = Count + 1 };

    public string Describe() => $"{_sum}";
}

[Name("kind-comparing")]
internal sealed class Comparing : IStateKind
{
    public HashSet<string> Words { get; set; } = new(StringComparer.OrdinalIgnoreCase);

    public IStateKind With(int number)
    {
        Words.Add($"WORD {number}");
        return this;
    }

    public string Describe() => $"{Words.Count} {Words.Count(word => Words.Contains(word.ToLowerInvariant()))}";
}

[Name("kind-stacking")]
internal sealed class Stacking : IStateKind
{
    public Stack<int> Numbers { get; set; } = [];

    public IStateKind With(int number)
    {
        Numbers.Push(number);
        return this;
    }

    public string Describe() => string.Join(' ', Numbers);
}

[Name("kind-sharing")]
internal sealed class Sharing : IStateKind
{
    public List<Money> Lines { get; set; } = [];

    public Money? Open { get; set; }

    public IStateKind With(int number)
    {
        if (Open is null || number % 50 == 0)
        {
            Open = new Money();
            Lines.Add(Open);
        }

        Open.Cents += number;
        return this;
    }

    public string Describe() => string.Join(' ', Lines.Select(line => line.Cents));
}

[Name("kind-static-record")]
internal sealed class Tiered : IStateKind
{
    public Tier Current { get; set; } = Tier.Gold;

    public IStateKind With(int number) => new Tiered();

    public string Describe() => $"{Current == Tier.Gold}";

    internal sealed record Tier(string[] Perks)
    {
        public static readonly Tier Gold = new(["lounge"]);
    }
}

[Name("kind-static")]
internal sealed class Planned : IStateKind
{
    public Plan Current { get; set; } = Plan.Free;

    public IStateKind With(int number) => new Planned { Current = number % 2 == 0 ? Plan.Free : Plan.Paid };

    public string Describe() => $"{Current == Plan.Free} {Current == Plan.Paid}";

    internal sealed class Plan(string name)
    {
        public static readonly Plan Free = new("free");
        public static readonly Plan Paid = new("paid");

        public string Name { get; } = name;
    }
}
