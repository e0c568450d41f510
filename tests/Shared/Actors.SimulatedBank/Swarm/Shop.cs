using System.Text.Json.Serialization;
using Actors.Replication;
using Actors.Simulator;

namespace Actors.SimulatedBank;

[Name("buy")] public sealed record Buy(int Number) : IRequest<Entries>;
[Name("debit")] public sealed record Debit(int Number, DateTimeOffset Time, Guid Id) : IRequest<int>;
[Name("follow-up")] public sealed record FollowUp(int Number);
[Name("padded")] public sealed record Padded;

[Name("shops")] public interface IShop;
[Name("tills")] public interface ITill;

[Name("sales")]
public sealed class Sales
{
    public List<int> Numbers { get; set; } = [];
}

/// <summary>No snapshot can keep this state, so a <see cref="Till"/> must always replay.</summary>
[Name("takings")]
public sealed class Takings
{
    [JsonIgnore]
    public List<int> Numbers { get; } = [];
}

/// <summary>Asks the till in a request, in a timer and in a message, with another payload in each run of a handler.</summary>
public sealed class Shop(Entities<Till> tills, Witness witness, SimulatedNode node)
    : Entity<Sales>, IHandlesAsync<Buy, Entries>, IHandles<GetEntries, Entries>, IHandlesAsync<FollowUp>
{
    protected override Sales Initial { get; } = new();

    public static bool IsRefused(int purchase) => purchase % 4 == 0;

    /// <summary>The numbers with which a purchase, its timer and its message ask.</summary>
    public static int[] DebitsOf(int purchase) => [3 * purchase, (3 * purchase) + 1, (3 * purchase) + 2];

    public Entries Handle(GetEntries request) => new([.. State.Numbers]);

    public async Task<Entries> HandleAsync(Buy request)
    {
        var debits = DebitsOf(request.Number);
        Record(new Booked(request.Number, 0));
        for (var i = 0; i < Till.EventsPerSale; i++)
            Record(new Padded());
        if (IsRefused(request.Number))
            throw new CommandRejectedException("sold out");
        await DebitAsync(debits[0]);
        Schedule($"{request.Number}", TimeSpan.FromMilliseconds(request.Number * 37 % 500), new FollowUp(debits[1]));
        Send<Shop>(Id, new FollowUp(debits[2]));
        return new([.. State.Numbers]);
    }

    public Task HandleAsync(FollowUp message) => DebitAsync(message.Number);

    protected override Sales Apply(Sales state, object change)
    {
        if (change is Booked booked)
            state.Numbers.Add(booked.Number);
        return state;
    }

    // The pause lets faults strike between the ask and the commit.
    private async Task DebitAsync(int number)
    {
        await tills[Id].Ask(new Debit(number, WallTime, Guid.NewGuid()));
        witness.OnDebit?.Invoke(node);
        await Task.Delay(number * 13 % 100);
    }
}

public sealed class Till : Entity<Takings>, IHandles<Debit, int>, IHandles<GetEntries, Entries>
{
    /// <summary>So many that a short run reaches its snapshots.</summary>
    public const int EventsPerSale = 20;

    public Entries Handle(GetEntries request) => new([.. State.Numbers]);

    public int Handle(Debit request)
    {
        Record(new Booked(request.Number, 0));
        for (var i = 0; i < EventsPerSale; i++)
            Record(new Padded());
        return request.Number;
    }

    protected override Takings Apply(Takings state, object change)
    {
        if (change is Booked booked)
            state.Numbers.Add(booked.Number);
        return state;
    }
}
