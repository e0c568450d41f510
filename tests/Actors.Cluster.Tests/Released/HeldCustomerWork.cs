using System.Text.Json;
using static Actors.Cluster.Tests.ExpectedJson;

namespace Actors.Cluster.Tests;

/// <summary>The paused projection of the <see cref="CustomerShop"/>, and its messages and timers that wait or are parked.</summary>
internal static class HeldCustomerWork
{
    /// <summary>The lines that a customer gains when the hold ends. A bill has an old type, and each line shows its context.</summary>
    private static readonly Dictionary<string, string[]> Gains = new()
    {
        ["cat"] = OfBothRounds("timer parks", "tim"),
        ["Ann"] = OfBothRounds("bill of 9 parks", "tim"),
        ["dan"] =
        [
            .. OfBothRounds("letter waits", "ann"), .. OfBothRounds("letter waits", "bob"), .. OfBothRounds("letter waits", "cat"),
            .. OfBothRounds("bill of 3 waits", "Ann"), LineOf("letter waits for an erased sender", "erased"),
        ],
    };

    public static async Task RequireFinishedAsync(CustomerShop shop)
    {
        await RequireResumedProjectionAsync(shop);
        await RequireEachItemOnceAsync(shop);
    }

    /// <summary>The projection must forget the erased customers, and have each other event once.</summary>
    private static async Task RequireResumedProjectionAsync(CustomerShop shop)
    {
        var recorded = Flattened(await shop.LinesAsync());

        await shop.PostAsync("projections/history/resume");

        await BecomesAsync(JsonSerializer.Serialize(recorded), async () =>
            (await shop.HistoryAsync()).Lines.Select(WithoutUser).Order(StringComparer.Ordinal));
        await BecomesAsync("""["erased", "purged", "reused", "unseen"]""", async () =>
            (await shop.HistoryAsync()).Erasures.Select(erasure => erasure.Split('|')[0]));
    }

    private static async Task RequireEachItemOnceAsync(CustomerShop shop)
    {
        var before = await shop.LinesAsync();

        await shop.EndHoldAsync();

        await BecomesAsync(JsonSerializer.Serialize(Flattened(Gains)), async () =>
            Flattened((await shop.LinesAsync()).ToDictionary(now => now.Key, now => now.Value[before[now.Key].Length..])));
    }

    /// <summary>Each line as <c>customer|line</c>, sorted.</summary>
    private static IEnumerable<string> Flattened(Dictionary<string, string[]> customers) =>
        customers.SelectMany(customer => customer.Value.Select(line => $"{customer.Key}|{line}")).Order(StringComparer.Ordinal);

    /// <param name="heard"><c>customer|user|line</c>. Only the customer may contain a bar.</param>
    private static string WithoutUser(string heard)
    {
        var parts = heard.Split('|');
        return string.Join('|', [.. parts[..^2], parts[^1]]);
    }

    private static string[] OfBothRounds(string text, string user) => [LineOf($"{text} 1", user), LineOf($"{text} 2", user)];

    private static string LineOf(string text, string user) => $"{text} by {user} of {CustomerShop.Tenant}";
}
