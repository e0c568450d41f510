using System.Text.Json;

namespace Actors.Cluster.Tests;

/// <summary>Three processes go from the last release to one with indexes, while a caller moves accounts and asks for them.</summary>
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
    public async Task No_query_is_wrong_in_a_roll_out_a_rollback_and_a_kill(int groups)
    {
        var released = await ReleasedCommit.BuildRegistryAsync(ReleasedCommit.Latest);
        await _registry.WithLogsAsync(output, async () =>
        {
            Choose(released);
            await _registry.StartAsync(released, 1, 2, 3);
            for (var account = 0; account < Accounts; account++)
                await MoveAsync(account);

            var releasing = ReleaseAsync();
            while (!releasing.IsCompleted)
                await MoveAndAskAsync();
            await releasing;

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

    private async Task<Answer> SendAsync(HttpMethod method, string path)
    {
        using var http = new HttpNode(_registry.UrlOf(1 + _random.Next(3)), null);
        return await http.SendAsync(method, path);
    }
}
