using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Sharding;

namespace Actors.Swarms;

/// <summary>What must come true in a keyspace after all faults have ended.</summary>
/// <param name="simulation">The run.</param>
/// <param name="keyspace">The keyspace on a node without shards.</param>
/// <param name="history">The true changes.</param>
/// <param name="load">The work of the clients.</param>
/// <param name="reader">The client on the same node that reads copies, scans and watches.</param>
internal sealed class KeyspaceEnd(Simulation simulation, Keyspace keyspace, ShardHistory history, KeyValueLoad load, KeyspaceReader reader)
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>Runs until each condition has come true, one after the other.</summary>
    /// <exception cref="SimulationFailedException">One did not.</exception>
    public void Run()
    {
        Require("Every Move Ends", async () =>
            (await keyspace.Table!.ReadAsync().ConfigureAwait(false)).Moves.All(move => !move.IsUnderWay));
        Require("Every Operation Ends", () => Task.FromResult(load.IsDone));
        Require("One Owner", ServeAsTheMapSaysAsync);
        Require("Same Reply", AnswerRepeatedWritesAsync);
        Require("Watches Are Whole", () => Task.FromResult(reader.HasSeenAll));
        Require("Copies Follow", reader.AllFollowAsync);
    }

    /// <summary>Runs until each group serves its range, and each key has its last value.</summary>
    /// <exception cref="SimulationFailedException">That did not come true.</exception>
    public void RequireAllInPlace()
    {
        Require("One Owner", ServeAsTheMapSaysAsync);
        Require("Answers Survive", HaveTheirLastValuesAsync);
    }

    /// <summary>Runs until <paramref name="condition"/> is true.</summary>
    /// <exception cref="SimulationFailedException">It did not come true.</exception>
    public void Require(string property, Func<Task<bool>> condition)
    {
        var holds = UntilAsync(condition);
        var end = simulation.Now + Limit;
        simulation.RunUntil(() => holds.IsCompleted || simulation.Now > end, 2 * Limit);
        if (!holds.IsCompletedSuccessfully)
            simulation.Fail(property, holds.Exception?.ToString() ?? $"not within {Limit.TotalMinutes} minutes after all faults have ended");
        simulation.Note($"{property} holds");
    }

    private async Task UntilAsync(Func<Task<bool>> condition)
    {
        for (var holds = false; !holds; await Task.Delay(holds ? TimeSpan.Zero : Pause, keyspace.Time).ConfigureAwait(false))
        {
            try
            {
                holds = await condition().ConfigureAwait(false);
            }
            catch (OperationFailedException e)
            {
                simulation.Note($"no answer yet: {e.Message}");
            }
        }
    }

    /// <summary>True when each group serves exactly the places that the map gives it.</summary>
    private async Task<bool> ServeAsTheMapSaysAsync()
    {
        var map = await keyspace.Table!.ReadAsync().ConfigureAwait(false);
        keyspace.Refresh();
        if (keyspace.Map?.Version != map.Version)
            return false;
        foreach (var group in map.Groups)
        {
            var (owner, _) = await RangeRead.OwnerAsync(keyspace.Group(group.Group)).ConfigureAwait(false);
            if (owner.Move is not null || owner.Served != map.RangeOf(group.Group))
                return false;
        }

        return true;
    }

    private async Task<bool> HaveTheirLastValuesAsync()
    {
        var client = new KeyValueClient(keyspace.Keys);
        var haveThem = await Task.WhenAll(history.Keys.ToList().Select(async key
            => await client.TryGetAsync(key).ConfigureAwait(false) is { Outcome: Outcome.Ok } got && got.Revision == history.ChangesOf(key)[^1].Revision)).ConfigureAwait(false);
        return !haveThem.Contains(false);
    }

    /// <summary>Repeats the writes that had a token. An answered write must get the same answer. A refused write must be answered in the end.</summary>
    private async Task<bool> AnswerRepeatedWritesAsync()
    {
        var replies = await Task.WhenAll(load.Tokens.Select(async write =>
        {
            var reply = await keyspace.Keys.TrySubmitAsync(KeyValueWorkload.Command(write.Operation), write.Token, TimeSpan.FromSeconds(2)).ConfigureAwait(false);
            load.OnRepeated(write, reply);
            return reply;
        })).ConfigureAwait(false);
        return replies.All(reply => reply.Outcome is Outcome.Ok or Outcome.Failed);
    }
}
