using Actors.Application.Tests.Durable;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Application.Tests.FrontEnds;

[Name("books")] internal interface IBook;
[Name("tallies")] internal interface ITally;

/// <summary>A test with a node and its clients, over real connections.</summary>
public abstract class FrontEndTest : IAsyncLifetime
{
    private protected Knobs Knobs { get; } = new();

    private protected MixedCluster Cluster => field ??= new MixedCluster { Service = Knobs };

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Cluster.DisposeAsync().AsTask();

    private protected static Task ServedAsync(DiaryApp client) => Eventually.TrueAsync(
        "a node serves the client", async () => (await MixedCluster.HealthAsync(client, "gateways")).Status is HealthStatus.Healthy);
}
