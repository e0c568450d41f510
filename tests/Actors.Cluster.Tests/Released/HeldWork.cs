using System.Text.Json.Nodes;
using static Actors.Cluster.Tests.ExpectedJson;

namespace Actors.Cluster.Tests;

/// <summary>The messages, timers, returns, effects and results that wait or are parked in the <see cref="ReleasedBank"/>.</summary>
internal static class HeldWork
{
    private static readonly int[] Rounds = [1, 2];
    private static readonly string[] Senders = ["ann", "bob", "cat", "dan"];

    /// <summary>The lines that an entity gains when the hold ends. Those of one source have an order.</summary>
    private static readonly (string Entity, string[] Lines)[] Sources =
    [
        .. Senders.Select(sender => ("wallets eve", Rounds.SelectMany(round => LettersOf(sender, round)).ToArray())),
        .. Rounds.Select(round => ("wallets dan", new[] { $"return parks {round} dan 0" })),
        .. Rounds.Select(round => ("wallets a|b é", new[] { $"timer waits {round}" })),
        .. Rounds.Select(round => ("wallets bob", new[] { $"timer parks {round}" })),
        .. Rounds.Select(round => ("orders parked", new[] { ResultOf("parked", $"parks {round}") })),
        ("orders failing", [.. Rounds.SelectMany(FailingResultsOf)]),
    ];

    /// <summary>Ends the hold. Each item must count once, in the order of its source, and the entities must take new work.</summary>
    public static async Task RequireFinishedAsync(ReleasedBank bank)
    {
        var before = await bank.EntitiesAsync();

        await bank.EndHoldAsync();
        await BecomesAsync(EmptyBacklog("""["2036-12-21", "2036-12-22"]"""), async () =>
        {
            await bank.RunBacklogAsync();
            return await bank.BacklogAsync();
        });

        foreach (var (entity, now) in await bank.EntitiesAsync())
        {
            var gained = LinesOf(now).Skip(LinesOf(before[entity]).Count()).ToList();
            var sources = Sources.Where(source => source.Entity == entity).Select(source => source.Lines).ToList();
            Assert.Equal(sources.SelectMany(lines => lines).Order(StringComparer.Ordinal), gained.Order(StringComparer.Ordinal));
            Assert.All(sources, lines => Assert.Equal(lines, gained.Where(lines.Contains)));
        }

        await bank.AskAsync(new WalletRequest("ann", "send", "new", Number: 2, To: "eve"));
        await bank.AskAsync(new WalletRequest("ann", "cancel", "late 1"));
        await BecomesAsync("""["letter new ann 0", "letter new ann 1"]""", async () => (await bank.LinesAsync("eve"))[^2..]);
        await BecomesAsync(EmptyBacklog("""["2036-12-22"]"""), bank.BacklogAsync);
    }

    private static string EmptyBacklog(string timers) =>
        $$"""{ "messages": 0, "effects": 0, "parked": 0, "paused": 0, "timers in 2036": {{timers}} }""";

    private static IEnumerable<string> LinesOf(JsonNode?[] entity) => entity[^1]!.AsArray().GetValues<string>();

    private static string[] LettersOf(string sender, int round) =>
        [.. Enumerable.Range(0, 3).Select(number => $"letter waits {round} {sender} {number}"), $"letter behind {round} {sender} 0"];

    private static string[] FailingResultsOf(int round) => [ResultOf("failing", $"fails {round}"), ResultOf("failing", $"behind {round}")];

    private static string ResultOf(string order, string text) => $"result {text} with the key {order}/{text}";
}
