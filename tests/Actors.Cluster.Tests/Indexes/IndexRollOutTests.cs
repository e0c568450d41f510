using System.Text.Json;

namespace Actors.Cluster.Tests;

/// <summary>Three processes go from the last release to one with indexes and transactions, while callers use them.</summary>
[Collection(nameof(Undisturbed))]
public sealed class IndexRollOutTests(ITestOutputHelper output) : IDisposable
{
    private const int Accounts = 100;
    private const int Cities = 5;

    private static readonly string Current = typeof(RegistryProgram).Assembly.Location;

    private readonly TemplateCluster _registry = new(settings: "");
    private readonly SortedDictionary<string, string> _cities = new(StringComparer.Ordinal);
    private readonly Random _random = new(1);
    private int _answers;

    [LongTheory, InlineData(1), InlineData(3)]
    public async Task No_query_or_transaction_is_wrong_in_a_roll_out_a_rollback_and_a_kill(int groups)
    {
        var released = await ReleasedCommit.BuildRegistryAsync(ReleasedCommit.Latest);
        await _registry.WithLogsAsync(output, async () =>
        {
            Choose(released);
            await _registry.StartAsync(released, 1, 2, 3);
            for (var account = 0; account < Accounts; account++)
                await MoveAsync(account);

            var releasing = ReleaseAsync();
            var passing = PassCoinsAsync(releasing);
            while (!releasing.IsCompleted)
                await MoveAndAskAsync();
            await Task.WhenAll(releasing, passing);

            for (var city = 0; city < Cities; city++)
                await RealCluster.UntilAsync("the index answers", async () => await AskAsync($"c{city}") ? "" : null);
            for (var account = 0; account < Accounts; account++)
                Assert.Equal(409, (await PutAsync($"/accounts/rival/M{account}/c0")).Status);
            await _registry.RunAsync("indexes check registry-by-city").SucceedsAsync();
            output.WriteLine($"{_answers} queries had an answer");
        });

        async Task ReleaseAsync()
        {
            await RollAsync(Current, 1);
            await RollAsync(released, 1);
            await RollAsync(Current, 1, 2, 3);
            await RealCluster.UntilAsync("some answers", () => Task.FromResult(_answers >= 50 ? "" : null));
            _registry.Kill(2);
            await _registry.StartAsync(Current, 2);
        }

        Task RollAsync(string program, params int[] nodes)
        {
            Choose(program);
            return _registry.RollOutAsync(program, nodes);
        }

        // Both programs must have one name, as two releases of an application do.
        void Choose(string program) => _registry.Arguments =
            [.. program == Current ? ["registry"] : Array.Empty<string>(), $"--groups={groups}", "--applicationName=Registry"];
    }

    public void Dispose() => _registry.Dispose();

    private async Task PassCoinsAsync(Task until)
    {
        const int Purses = 12;
        var turn = 0;
        for (; !until.IsCompleted; turn++)
        {
            await AtAsync(turn % 3, HttpMethod.Put, $"/purses/p{turn % Purses}/p{(turn + 1) % Purses}");
            await Task.Delay(50);
        }

        await RealCluster.UntilAsync("the purses add up to zero", async () =>
        {
            var all = await Task.WhenAll(Enumerable.Range(0, Purses).Select(purse => AtAsync(0, HttpMethod.Get, $"/purses/p{purse}")));
            return all.All(purse => purse.Status == 200) && all.Sum(purse => JsonSerializer.Deserialize<long>(purse.Body)) == 0 ? "" : null;
        });
        await RealCluster.UntilAsync("a transaction is stored", async () =>
            await AtAsync(0, HttpMethod.Put, "/purses/from/to") is { Status: 200 } answer ? answer : null);
        Assert.InRange(JsonSerializer.Deserialize<long>((await AtAsync(1, HttpMethod.Get, "/purses/to")).Body), 1, long.MaxValue);
    }

    private async Task<Answer> AtAsync(int node, HttpMethod method, string path)
    {
        using var http = new HttpNode(_registry.UrlOf(1 + node), null);
        return await http.SendAsync(method, path);
    }

    private async Task MoveAndAskAsync()
    {
        await MoveAsync(_random.Next(Accounts));
        if (await AskAsync($"c{_random.Next(Cities)}"))
            _answers++;
    }

    private async Task MoveAsync(int account)
    {
        var city = $"c{_random.Next(Cities)}";
        Assert.Equal(200, (await PutAsync($"/accounts/a{account}/m{account}/{city}")).Status);
        _cities[$"a{account}"] = city;
    }

    /// <summary>False without an answer. An old release lacks the route.</summary>
    private async Task<bool> AskAsync(string city)
    {
        var answer = await SendAsync(HttpMethod.Get, $"/cities/{city}");
        if (answer.Status != 200)
            return false;
        Assert.Equal(_cities.Where(each => each.Value == city).Select(each => each.Key), JsonSerializer.Deserialize<string[]>(answer.Body));
        return true;
    }

    private Task<Answer> PutAsync(string path) => RealCluster.UntilAsync(
        $"an answer to {path}", async () => await SendAsync(HttpMethod.Put, path) is { Status: 200 or 409 } answer ? answer : null);

    private Task<Answer> SendAsync(HttpMethod method, string path) => AtAsync(_random.Next(3), method, path);
}
