namespace Actors.Cluster.Tests;

/// <summary>The same cluster is started a second time, on the same ports but with other data.</summary>
[Collection(nameof(Undisturbed))]
public class StartedTwiceTests(ITestOutputHelper output)
{
    [LongTheory]
    [InlineData(0)]
    [InlineData(100)]
    [InlineData(300)]
    [InlineData(600)]
    [InlineData(1000)]
    public async Task One_process_of_each_node_runs_and_the_cluster_serves(int millisecondsApart)
    {
        using var cluster = RealCluster.Stopped();
        var copies = cluster.Nodes.Select(cluster.CopyOf).ToList();
        try
        {
            await cluster.PrintingLogsAsync(output, async () =>
            {
                cluster.StartAll();
                await Task.Delay(millisecondsApart);
                copies.ForEach(copy => copy.Start());

                await cluster.WholeAsync();

                Assert.Equal(204, (await cluster.Nodes[0].Http.PutAsync("key", "value")).Status);
                Assert.All(cluster.Nodes.Zip(copies), same => Assert.NotEqual(same.First.IsRunning, same.Second.IsRunning));
            });
        }
        finally
        {
            copies.ForEach(copy => output.WriteLine($"{copy}: {copy.Log.Split('\n')[0]}"));
            copies.ForEach(copy => copy.Dispose());
        }
    }
}
