namespace Actors.Cluster.Tests;

[Trait("Part", "applications")]
public sealed class ReleasedClientTests(ITestOutputHelper output)
{
    [LongFact]
    public async Task An_outside_client_of_the_last_release_counts_and_watches_while_its_application_is_upgraded()
    {
        var released = await ReleasedCommit.BuildCountingAsync(ReleasedCommit.Latest);
        var list = Ports.Free(3).Select((port, i) => $"n{i + 1}=127.0.0.1:{port}").ToList();
        using CountingProcess n1 = new("n1", list, output), n2 = new("n2", list, output), n3 = new("n3", list, output);
        using var client = new CountingProcess("client", list, output);
        List<CountingProcess> nodes = [n1, n2, n3];
        nodes.ForEach(node => node.Start(released, "stock"));
        await Task.WhenAll(nodes.Select(node => node.ProgressAsync("stock")));
        client.Start(released, "stock");

        foreach (var upgraded in nodes)
        {
            await client.ProgressAsync("stock", "watch");
            upgraded.Start(CountingProcess.Current, "stock");
            await Task.WhenAll(nodes.Select(node => node.ProgressAsync("stock")));
        }

        await client.ProgressAsync("stock", "watch");
    }
}
