using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Simulator;

namespace Actors.SimulatedBank;

/// <summary>Uses the <see cref="Account"/>s and <see cref="Show"/>s of the swarm, and audits them at the end.</summary>
internal sealed class Customers(SimulatedCluster cluster, Witness witness)
{
    private const string CountsOnce = "Each Request Counts Once";

    /// <summary>With two journal groups, each has two of these ids.</summary>
    private static readonly string[] Accounts = ["ann", "bob", "hal", "kim"];
    private static readonly string[] Shows = ["noon", "night"];

    private readonly Random _random = cluster.Random;
    private readonly Dictionary<int, bool> _hasCounted = [];
    private readonly Dictionary<int, string> _payees = [];

    public async Task UseAsync(SimulatedNode node, int number)
    {
        var isOfBank = _random.Next(3) > 0;
        var id = Pick(isOfBank ? Accounts : Shows);
        if (_random.Next(4) == 0)
        {
            await ReadAsync(node, id);
            return;
        }

        _payees[number] = Pick(Accounts);
        IRequest<Entries> request =
            isOfBank ? new Pay(number, _payees[number], _random.Next(1, 70)) : new Reserve(number, _random.Next(1_500));
        var hasToken = _random.Next(4) == 0;
        try
        {
            await witness.CheckAsync(id, request, () => hasToken ? AskTwiceAsync(node, id, request, number) : AskAsync(node, id, request));
            _hasCounted[number] = true;
        }
        catch (OperationFailedException e) when (e.Outcome is Outcome.Failed || (e.NotApplied && !hasToken))
        {
            _hasCounted[number] = false;
        }
        catch (EntityFailedException e) when (!e.IsTransient)
        {
            witness.Require(holds: false, "The Live State Equals Its Replay", e.Message);
        }
    }

    /// <summary>Throws until all messages, timers and effects are done.</summary>
    public async Task AuditAsync(SimulatedNode node)
    {
        Dictionary<string, int[]> books = [];
        foreach (var id in Accounts.Concat(Shows))
            books[id] = await ReadAsync(node, id);
        var counts = books.Values.SelectMany(numbers => numbers).CountBy(number => number).ToDictionary();
        foreach (var (number, count) in counts.Where(each => each.Key > 0))
            witness.Require(count == 1, CountsOnce, $"{number} has counted {count} times");
        foreach (var (number, hasCounted) in _hasCounted)
            witness.Require(counts.ContainsKey(number) == hasCounted, CountsOnce, $"the answer to {number} was wrong");
        if (witness.Violation is not null)
            return;

        var cents = 0L;
        foreach (var id in Accounts)
            cents += await AskAsync(node, id, new GetBalance());
        Expect(cents == Accounts.Length * Account.OpeningCents, "Money Is Conserved", $"the accounts have {cents} cents");
        foreach (var (payer, payee) in Accounts.SelectMany(_ => Accounts, (payer, payee) => (payer, payee)))
        {
            var sent = Array.FindAll(books[payer], number => _payees.GetValueOrDefault(number) == payee && !Account.IsRefused(number));
            var arrived = books[payee].Select(number => -number).Where(sent.Contains);
            Expect(arrived.SequenceEqual(sent), "Each Message Arrives Once And In Order", $"from {payer} to {payee}");
        }

        foreach (var hold in Shows.SelectMany(id => books[id]).Select(Math.Abs))
        {
            Expect(counts.ContainsKey(hold) && counts.GetValueOrDefault(-hold) == 1, "Each Hold Ends Once", $"hold {hold}");
            Expect(hold % 2 == 1 || witness.Charges.ContainsValue(hold), "Each Effect Runs", $"hold {hold}");
        }
    }

    private static void Expect(bool holds, string property, string detail)
    {
        if (!holds)
            throw new PropertyException(property, detail);
    }

    private static Task<TReply> AskAsync<TReply>(SimulatedNode node, string id, IRequest<TReply> request, string? token = null) =>
        node.CallAsync(all => Shows.Contains(id)
            ? all.GetRequiredService<Entities<IShow>>()[id].Ask(request, token)
            : all.GetRequiredService<Entities<IAccount>>()[id].Ask(request, token));

    // An HTTP client repeats its request at another node, whatever has become of the first one.
    private async Task<Entries> AskTwiceAsync(SimulatedNode node, string id, IRequest<Entries> request, int number)
    {
        var first = AskAsync(node, id, request, $"{number}");
        await ((Task)first).WaitAsync(TimeSpan.FromMilliseconds(_random.Next(2_000)))
            .ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
        var second = await AskAsync(Pick([.. cluster.Nodes]), id, request, $"{number}");
        var isSame = !first.IsCompletedSuccessfully || (await first).Numbers.SequenceEqual(second.Numbers);
        witness.Require(isSame, CountsOnce, $"{number} has two replies");
        return second;
    }

    private Task<int[]> ReadAsync(SimulatedNode node, string id) =>
        witness.CheckAsync(id, new GetEntries(), () => AskAsync(node, id, new GetEntries()));

    private T Pick<T>(T[] items) => items[_random.Next(items.Length)];
}
