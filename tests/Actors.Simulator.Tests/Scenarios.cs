using AppNamespace;

namespace Actors.Simulator.Tests;

/// <summary>Tests as a user would write them.</summary>
internal static class Scenarios
{
    public static async Task CartsAsync(SimulatedCluster cluster)
    {
        var answered = await LoadAsync(cluster, pause: 200, i => cluster.Http.PutAsync($"/carts/c{i % 6}/i{i / 6}", content: null));
        await cluster.EventuallyAsync(async () =>
        {
            var carts = await Task.WhenAll(Enumerable.Range(0, 6).Select(i => cluster.Http.GetFromJsonAsync<CartItems>($"/carts/c{i}")));
            Assert.All(answered.Index().Where(put => put.Item), put => Assert.Single(carts[put.Index % 6]!.Items, $"i{put.Index / 6}"));
            foreach (var (item, count) in carts.SelectMany(cart => cart!.Items).CountBy(item => item))
                Assert.Equal($$"""{"carts":{{count}}}""", await cluster.Http.GetStringAsync($"/demand/{item}"));
        });
    }

    public static async Task DepositsAsync(SimulatedCluster cluster)
    {
        var answered = await LoadAsync(cluster, pause: 100, i => cluster.Http.PostAsync($"/wallets/w{i % 3}", content: null));
        foreach (var calls in answered.Index().GroupBy(call => $"/wallets/w{call.Index % 3}"))
        {
            var balance = 0;
            await cluster.EventuallyAsync(async () => balance = await cluster.Http.GetFromJsonAsync<int>(calls.Key));
            Assert.InRange(balance, calls.Count(call => call.Item), calls.Count());
        }
    }

    public static Task TransfersAsync(SimulatedCluster cluster) => AllGetDoneAsync(cluster, "/transfers/t", pause: 200);

    public static Task HoldsAsync(SimulatedCluster cluster) => AllGetDoneAsync(cluster, "/holds/h", pause: 500);

    /// <summary>The last argument names the deed.</summary>
    public static async Task CarelessAsync(SimulatedCluster cluster)
    {
        await cluster.StartAsync(faults: 0, nodes: 1);
        cluster.Log(await cluster.Http.GetStringAsync($"/careless/{cluster.Arguments[^1]}"));
    }

    private static async Task AllGetDoneAsync(SimulatedCluster cluster, string prefix, int pause)
    {
        var answered = await LoadAsync(cluster, pause, i => cluster.Http.PostAsync($"{prefix}{i}", content: null));
        foreach (var (i, _) in answered.Index().Where(call => call.Item))
            await cluster.EventuallyAsync(async () => Assert.Equal("done", await cluster.Http.GetStringAsync($"{prefix}{i}")));
    }

    private static async Task<bool[]> LoadAsync(SimulatedCluster cluster, int pause, Func<int, Task<HttpResponseMessage>> call)
    {
        await cluster.StartAsync();
        List<Task<HttpResponseMessage>> calls = [];
        for (; cluster.HasFaults; await Task.Delay(pause))
            calls.Add(call(calls.Count));
        var responses = await Task.WhenAll(calls);
        await cluster.HealAsync();
        return [.. responses.Select(response => response.IsSuccessStatusCode)];
    }
}
