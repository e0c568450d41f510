using System.Globalization;
using Actors.Replication;
using Actors.Replication.KeyValue;

namespace Actors.Tests.KeyValue;

public sealed class MapUnderFaultsTests
{
    private static readonly string[] Kinds = ["group", "chain", "keyspace"];

    public static TheoryData<string> EachKind => [.. Kinds];

    [Theory, Gate, MemberData(nameof(EachKind))]
    public void Readers_and_watchers_see_only_whole_transactions(string kind) => Count(kind, seed: 1);

    [Theory, Gate, MemberData(nameof(EachKind))]
    public void A_key_expires_once_and_never_early_although_one_clock_is_wrong(string kind) => Expire(kind, seed: 1);

    [LongFact]
    public void Transactions_and_expiry_hold_for_more_seeds()
    {
        var runs = Kinds.SelectMany(kind => Enumerable.Range(2, 20).Select(seed => (Kind: kind, Seed: seed)));
        Assert.All(runs, run =>
        {
            Count(run.Kind, run.Seed);
            Expire(run.Kind, run.Seed);
        });
    }

    // Each transaction counts the three keys of a customer up by one.
    private static void Count(string kind, int seed)
    {
        using var run = new MapUnderFaults(kind, seed);
        var committed = new List<(string Key, long Revision)>();
        for (var i = 0; i < 3; i++)
            run.Repeat(CountAsync);
        run.Run();

        var changes = run.Seen.ConvertAll(seen => seen.Change);
        Assert.All(changes.Chunk(3), together => Assert.Equal([true, true, false], together.Select(change => change.More)));
        Assert.All(changes.Chunk(3), together => Assert.Single(together.DistinctBy(change => (change.Key.Span[0], change.Revision))));
        Assert.InRange(committed.Count, 30, int.MaxValue);
        Assert.Empty(committed.Except(changes.Select(change => (change.Key.ToText(), change.Revision))));
        var counts = changes.ToLookup(change => change.Key.ToText(), change => NumberOf(change.Value));
        Assert.All(run.Entries(), entry => Assert.Equal(Enumerable.Range(1, NumberOf(entry.Value)), counts[entry.Key.ToText()]));

        Assert.Equal(3, run.Cluster.Await(run.Map.TryDeletePrefixAsync(committed[0].Key[..1])).Deleted);

        async Task CountAsync()
        {
            var (customer, mode) = ($"{run.Random.Next(6)}/", run.Random.Next(3) == 0 ? ReadMode.Stale : ReadMode.Linearizable);
            if (await run.Map.TryScanAsync(customer, mode: mode).ConfigureAwait(false) is not { Outcome: Outcome.Ok, Entries: var entries })
                return;
            Assert.All(entries.CountBy(entry => entry.Revision), same => Assert.Equal(3, same.Value));
            var (number, revision) = entries is [var first, ..] ? (NumberOf(first.Value), first.Revision) : (0, 0);
            var next = $"{number + 1}".PadRight(run.Random.Next(20) == 0 ? 20_000 : 0);       // a watch gets a large one in two messages
            var transaction = new KeyValueTransaction().If(customer + "c", Precondition.IfRevision(revision))
                .Put(customer + "a", next).Put(customer + "b", next).Put(customer + "c", next);
            if (await run.Map.TryCommitAsync(transaction).ConfigureAwait(false) is { Committed: true } result)
                committed.Add((customer + "a", result.Revision));
        }
    }

    // A value is the simulated millisecond before which its key must not expire.
    private static void Expire(string kind, int seed)
    {
        using var run = new MapUnderFaults(kind, seed);
        run.Cluster.Members[run.Random.Next(3)].Machine.Clock.WallOffset = TimeSpan.FromSeconds(seed % 2 == 0 ? -5 : 5);
        run.Cluster.Simulation.RunFor(TimeSpan.FromSeconds(2));
        run.Repeat(PutAsync);
        run.Repeat(PutAsync);
        run.Run();

        var present = new Dictionary<string, int>();
        foreach (var (change, at) in run.Seen)
        {
            if (!change.Deleted)
            {
                present[change.Key.ToText()] = NumberOf(change.Value);
                continue;
            }

            Assert.True(present.Remove(change.Key.ToText(), out var due), "a key has expired twice");
            Assert.InRange(at.TotalMilliseconds, due, int.MaxValue);
        }

        Assert.InRange(run.Seen.Count(seen => seen.Change.Deleted), 15, int.MaxValue);
        Assert.All(present.Values, due => Assert.Equal(int.MaxValue, due));
        Assert.Equal(present.Keys.Order(), run.Entries().Select(entry => entry.Key.ToText()).Order());

        Task PutAsync()
        {
            var (key, time) = ($"{run.Random.Next(40)}/key", TimeSpan.FromMilliseconds(1 + run.Random.Next(5_000)));
            return run.Random.Next(5) == 0
                ? run.Map.TryPutAsync(key, $"{int.MaxValue}")
                : run.Map.TryPutExpiringAsync(key, $"{(int)(run.Now + time).TotalMilliseconds}", time);
        }
    }

    private static int NumberOf(ReadOnlyMemory<byte> value) => int.Parse(value.Span, CultureInfo.InvariantCulture);
}
