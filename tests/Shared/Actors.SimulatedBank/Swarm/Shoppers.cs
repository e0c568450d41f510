using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Simulator;

namespace Actors.SimulatedBank;

/// <summary>Uses the <see cref="Shop"/>s of the swarm, and audits their <see cref="Till"/>s at the end.</summary>
internal sealed class Shoppers(Random random, Witness witness)
{
    private const string CountsOnce = "Each Ask Of A Handler Counts Once";

    private static readonly string[] Ids = ["east", "west"];

    public async Task UseAsync(SimulatedNode node, int number)
    {
        var id = Ids[random.Next(Ids.Length)];
        if (random.Next(3) == 0)
        {
            await AskAsync<ITill>(node, id, new GetEntries());
            return;
        }

        try
        {
            await AskAsync<IShop>(node, id, new Buy(number));
        }
        catch (OperationFailedException e) when (e.Outcome is Outcome.Failed)
        {
            witness.Require(Shop.IsRefused(number), CountsOnce, $"{number} is refused: {e.Message}");
        }
    }

    /// <summary>Throws until all messages and timers are done.</summary>
    public async Task AuditAsync(SimulatedNode node)
    {
        foreach (var id in Ids)
        {
            var purchases = await AskAsync<IShop>(node, id, new GetEntries());
            var debits = await AskAsync<ITill>(node, id, new GetEntries());
            witness.Require(!purchases.Any(Shop.IsRefused), "All Or Nothing", $"{id} has kept a refused purchase");
            foreach (var (number, count) in debits.CountBy(number => number))
                witness.Require(count == 1, CountsOnce, $"debit {number} has counted {count} times");
            if (witness.Violation is null && purchases.SelectMany(Shop.DebitsOf).Except(debits).ToList() is [var missing, ..])
                throw new PropertyException(CountsOnce, $"debit {missing} has not counted");
        }
    }

    private Task<int[]> AskAsync<TEntity>(SimulatedNode node, string id, IRequest<Entries> request) where TEntity : class =>
        witness.CheckAsync($"{typeof(TEntity).Name} {id}", request, () =>
            node.CallAsync(all => all.GetRequiredService<Entities<TEntity>>()[id].Ask(request)));
}
