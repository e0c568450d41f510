using System.Collections.Concurrent;
using System.Globalization;

namespace Actors.Cluster.Tests;

/// <summary>Three processes of <see cref="RefactoredProgram"/> and a thin client get each refused change. No call is repeated.</summary>
public sealed class RefusedReleaseTests(ITestOutputHelper output) : IDisposable
{
    private const int FrontEnd = 4;

    private static readonly string Application = typeof(RefactoredProgram).Assembly.Location;

    private static readonly (Refactoring Release, string Line)[] Refused =
    [
        (Refactoring.RenamedMember, "RenamedPaid lacks the stored Amount, and has the new Sum"),
        (Refactoring.ChangedKind, "'Way' of PaidAsText was stored as enum, and is String now"),
        (Refactoring.InsertedEnumValue, "WayWithFee.Out was stored as 1, which is Fee now"),
        (Refactoring.ChangedKey, "the key ReorderedKey had the members (Shop, Number)"),
    ];

    private readonly TemplateCluster _shop = new("") { ThinClients = [FrontEnd, FrontEnd + 1] };
    private readonly ConcurrentQueue<string> _failures = [];

    [LongFact]
    public Task Each_refused_change_ends_with_exit_code_1_and_no_call_fails() => _shop.WithLogsAsync(output, async () =>
    {
        await StartAsync(Refactoring.None, 1, 2, 3);
        await StartAsync(Refactoring.FrontEnd, FrontEnd);
        var releasing = ReleaseAsync();
        var calls = await Task.WhenAll(Enumerable.Range(0, 12).Select(customer => PayAsync(customer, until: releasing)));
        await releasing;

        output.WriteLine($"{calls.Sum()} calls");
        Assert.True(_failures.IsEmpty, string.Join('\n', _failures));
    });

    public void Dispose() => _shop.Dispose();

    private async Task ReleaseAsync()
    {
        await _shop.UntilAsync("contracts", list => list.Output.Contains("events", StringComparison.Ordinal));
        var contracts = (await _shop.RunAsync("contracts").SucceedsAsync()).Output;
        foreach (var (release, line) in Refused)
        {
            await _shop.StopWhenSafeAsync(1);
            await RefuseAsync(release, node: 1, line);
            await StartAsync(Refactoring.None, 1);
        }

        await RefuseAsync(Refactoring.RenamedFrontEnd, FrontEnd + 1, "RenamedPay<Way> lacks the stored Amount");
        Assert.Equal(contracts, (await _shop.RunAsync("contracts").SucceedsAsync()).Output);

        foreach (var release in (Refactoring[])[Refactoring.NewMember, Refactoring.None])
        {
            await _shop.StopWhenSafeAsync(1);
            await StartAsync(release, 1);
        }

        var versions = (await _shop.RunAsync("contracts show tab-paid").SucceedsAsync()).Output.Split("# shop, version ")[1..];
        Assert.Equal([false, true], versions.Select(version => version.Contains("  Note: String", StringComparison.Ordinal)));
        await _shop.RunAsync($"contracts forget tab-paid {versions[1].Split('\n')[0].Trim()} --yes").SucceedsAsync();
        Assert.Equal(contracts, (await _shop.RunAsync("contracts").SucceedsAsync()).Output);
    }

    private Task StartAsync(Refactoring release, params int[] nodes)
    {
        _shop.Arguments = ["refactored", $"{release}"];
        return _shop.StartAsync(Application, nodes);
    }

    private async Task RefuseAsync(Refactoring release, int node, string line)
    {
        _shop.Arguments = ["refactored", $"{release}"];
        var process = _shop.Launch(Application, node);
        Assert.Equal(1, await process.EndAsync(TimeSpan.FromMinutes(1)));
        Assert.Contains(line, process.Log.TrimEnd().Split('\n')[^1], StringComparison.Ordinal);
    }

    /// <summary>Returns the number of calls. Each reply must be the sum of all payments so far.</summary>
    private async Task<int> PayAsync(int customer, Task until)
    {
        using var http = new HttpNode(_shop.UrlOf(2 + (customer % 3)), null);
        var calls = 0;
        for (; !until.IsCompleted; await Task.Delay(20))
        {
            var answer = await http.SendAsync(HttpMethod.Post, $"/tabs/{customer}");
            calls++;
            if (answer.Status != 200 || answer.Body != (calls * RefactoredProgram.Cents).ToString(CultureInfo.InvariantCulture))
                _failures.Enqueue($"call {calls} of customer {customer}: {answer}");
        }

        return calls;
    }
}
