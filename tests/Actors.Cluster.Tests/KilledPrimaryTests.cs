namespace Actors.Cluster.Tests;

/// <summary>The one fault of real processes in the default tier. Unlike <see cref="FaultTests"/>, it runs beside other tests.</summary>
public sealed class KilledPrimaryTests(ITestOutputHelper output)
{
    [Fact]
    public Task Kill_9_of_the_primary_loses_nothing_and_applies_nothing_twice() => Workload.RunAsync(output, async (cluster, work) =>
    {
        var primary = await cluster.WholeAsync();
        primary.Kill();
        await work.ProgressAsync();
        primary.Start();
        await cluster.WholeAsync();
    });
}
