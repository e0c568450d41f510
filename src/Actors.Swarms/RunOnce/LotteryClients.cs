using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;

namespace Actors.Swarms;

/// <summary>Submits the commands of one <see cref="Lottery"/>, and compares their replies with its final list.</summary>
/// <param name="key">The shard key.</param>
internal sealed class LotteryClients(Simulation simulation, string key)
{
    public const string Threw = "an exception became a refusal";
    public const string Repeated = "a token brought a random reply again";
    public const string Mixed = "a list had results of different code";

    private readonly HashSet<Ticket> _confirmed = [];
    private readonly HashSet<int> _refused = [];
    private Ticket[] _confirmedBeforeRead = [];

    public string Key => key;

    public int Answers => _confirmed.Count + _refused.Count;

    /// <param name="hasToken">True for a command that is submitted more than once.</param>
    public async Task SubmitAsync(TypedGroup<int, Ticket> lottery, int id, bool hasToken, TimeSpan? timeout = null)
    {
        try
        {
            var ticket = await lottery.SubmitAsync(id, hasToken ? $"{id}" : null, timeout).ConfigureAwait(false);
            var isNew = _confirmed.Add(ticket);
            if (!isNew && ticket.Receipt > 0)
                simulation.Reached(Repeated);
        }
        catch (OperationFailedException e) when (e.Outcome is Outcome.Failed)
        {
            _refused.Add(id);
            simulation.Reached(Threw);
        }
        catch (OperationFailedException e) when (e.NotApplied && !hasToken)
        {
            _refused.Add(id);
        }
    }

    public Task<Ticket[]> ReadAsync(TypedGroup<int, Ticket> lottery)
    {
        _confirmedBeforeRead = [.. _confirmed];
        return lottery.QueryAsync(new AllTickets());
    }

    /// <param name="tickets">The result of the last <see cref="ReadAsync"/>.</param>
    public void CheckReplies(Ticket[] tickets)
    {
        Forbid("Each Confirmed Reply Is True", _confirmedBeforeRead.Except(tickets));
        Forbid("A Refused Command Leaves Nothing", tickets.Where(ticket => _refused.Contains(ticket.Id)));
        Forbid("Each Command Counts Once", tickets.GroupBy(ticket => ticket.Id).SelectMany(same => same.Skip(1)));
    }

    /// <summary>Plays the list again. This holds in a lossy group too.</summary>
    public void CheckReads(Ticket[] tickets)
    {
        var drum = new SortedSet<int>();
        foreach (var (number, ticket) in tickets.Index())
        {
            if (ticket.Ball == Lottery.Reset)
                drum.Clear();
            else
                drum.SymmetricExceptWith([ticket.Ball]);
            var right = ticket with { Number = number, Drum = string.Join(' ', drum) };
            if (ticket != right)
                simulation.Fail("A Command Sees All Before It", $"lottery {key}: {ticket} should be {right}");
        }

        if (tickets.Where(ticket => ticket.Variant > 0).DistinctBy(ticket => ticket.Variant).Count() > 1)
            simulation.Reached(Mixed);
    }

    private void Forbid(string property, IEnumerable<Ticket> tickets)
    {
        foreach (var ticket in tickets)
            simulation.Fail(property, $"lottery {key}: {ticket}");
    }
}
