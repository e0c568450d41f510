using Actors.Replication.Operations;
using Actors.Simulator;
using Actors.Typed;

namespace Actors.SimulatedBank;

/// <summary>Edits and erases the <see cref="Profile"/>s of the swarm, and compares all with their audit trails at the end.</summary>
internal sealed class ProfileUsers(SimulatedCluster cluster, Witness witness)
{
    public const string NothingReturns = "Nothing Returns After An Erasure";

    private const string CountsOnce = "An Erased Request Counts Once";
    private const string Delivered = "An Erasure Keeps What Was Sent";
    private const string Heard = "Projections Hear Each Erasure In Order";

    private static readonly string[] Ids = ["ann", "hal"];

    private readonly Random _random = cluster.Random;
    private readonly HashSet<string> _projected = [];
    private readonly HashSet<int> _erasures = [];
    private readonly List<Answer> _answers = [];

    public async Task UseAsync(SimulatedNode node, int number)
    {
        var id = Ids[_random.Next(Ids.Length)];
        if (_random.Next(3) == 0 && await AreProjectionsRunningAsync(id))
            _erasures.Add(number);
        if (_random.Next(2) == 0)
        {
            await ChangeAsync(node, id, number, token: null);
            return;
        }

        // The repetition comes late, whatever has become of the first attempt.
        await Task.WhenAll(ChangeAsync(node, id, number, $"{number}"), RepeatAsync());

        async Task RepeatAsync()
        {
            await Task.Delay(_random.Next(4_000));
            if (cluster.Nodes[_random.Next(cluster.Nodes.Count)] is { IsRunning: true } other)
                await ChangeAsync(other, id, number, $"{number}");
        }
    }

    /// <summary>Throws until all messages, timers and effects are done, and the projections have caught up.</summary>
    public async Task AuditAsync(SimulatedNode node)
    {
        foreach (var id in Ids)
        {
            var trail = await ReadAsync<AuditTrail>(node, id);
            foreach (var (number, count) in trail.CountBy(number => number))
                witness.Require(count == 1, CountsOnce, $"{number} has counted {count} times");
            if (witness.Violation is not null)
                return;

            foreach (var answer in _answers.Where(answer => answer.Id == id))
                Check(answer, trail);
            foreach (var erasure in trail.Where(_erasures.Contains))
                Expect(witness.Farewells.Contains(erasure), Delivered, $"the effect of {erasure} has not run");
            foreach (var (index, timer) in trail.Index().Where(each => each.Item < 0))
                witness.Require(StateAfter(trail[..index]).Contains(-timer), NothingReturns, $"the erased timer {-timer} has fired");
            ExpectSame(StateAfter(trail), await ReadAsync<Profile>(node, id), NothingReturns, id);

            cluster.Log($"profile {id} has {trail.Length} commits, and {trail.Count(_erasures.Contains)} of them erase");
            var changes = Array.ConvertAll(trail, number => _erasures.Contains(number) ? Profile.Erased : number);
            ExpectSame(changes, await ListedAsync(node, id), Heard, $"the state machine of {id}");
            ExpectSame(changes, Watched(id), Heard, $"the watch of {id}");
        }
    }

    private static void Expect(bool holds, string property, string detail)
    {
        if (!holds)
            throw new PropertyException(property, detail);
    }

    private static void ExpectSame(int[] expected, int[] found, string property, string subject) => Expect(
        found.SequenceEqual(expected), property, $"{subject} has [{string.Join(' ', found)}] in place of [{string.Join(' ', expected)}]");

    private static async Task<int[]> ReadAsync<TEntity>(SimulatedNode node, string id) where TEntity : class =>
        (await node.CallAsync(all => all.GetRequiredService<Entities<TEntity>>()[id].Ask(new GetEntries()))).Numbers;

    private static Task<int[]> ListedAsync(SimulatedNode node, string id) =>
        node.CallAsync(all => all.GetRequiredService<TypedGroup<ProfileChange, bool>>().QueryAsync(new ChangesOf(id)));

    // A projection never gets what was erased before its first start.
    private async Task<bool> AreProjectionsRunningAsync(string id)
    {
        if (_projected.Contains(id))
            return true;
        var node = cluster.Nodes.FirstOrDefault(node => node is { IsRunning: true, IsClient: false });
        if (node is null || Watched(id) is [] || await ListedAsync(node, id) is [])
            return false;
        _projected.Add(id);
        return true;
    }

    private int[] Watched(string id) => [.. witness.Projected.Where(each => each.Key.Id == id).Select(each => each.Value)];

    private int[] StateAfter(int[] trail) => trail[(Array.FindLastIndex(trail, _erasures.Contains) + 1)..];

    private async Task ChangeAsync(SimulatedNode node, string id, int number, string? token)
    {
        IRequest<Entries> request = _erasures.Contains(number) ? new Forget(number) : new Edit(number);
        int[] erasuresBefore = [.. _answers.Select(answer => answer.Number).Where(_erasures.Contains)];
        try
        {
            var reply = await node.CallAsync(async all =>
            {
                using (Profile.ContextOf(number).Enter())
                    return await all.GetRequiredService<Entities<IProfile>>()[id].Ask(request, token);
            });
            _answers.Add(new Answer(id, number, reply.Numbers, erasuresBefore));
        }
        catch (OperationFailedException e) when (e.IsErased)
        {
            _answers.Add(new Answer(id, number, Reply: null, erasuresBefore));
        }
    }

    private void Check(Answer answer, int[] trail)
    {
        var end = trail.IndexOf(answer.Number) + 1;
        Expect(end > 0, Delivered, $"the message of {answer.Number} has not arrived");
        var later = trail[end..];
        if (answer.Reply is null)
        {
            Expect(later.Any(_erasures.Contains), Delivered, $"{answer.Number} is erased, but no message of an erasure follows it");
            return;
        }

        ExpectSame(StateAfter(trail[..end]), answer.Reply, NothingReturns, $"the reply to {answer.Number}");
        witness.Require(!later.Any(answer.ErasuresBefore.Contains), NothingReturns, $"{answer.Number} gets its reply after an erasure");
    }

    /// <param name="Reply">Null for the answer "erased".</param>
    /// <param name="ErasuresBefore">Those that were answered before this attempt began.</param>
    private sealed record Answer(string Id, int Number, int[]? Reply, int[] ErasuresBefore);
}
