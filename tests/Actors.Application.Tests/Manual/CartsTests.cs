using Actors.Carts;

namespace Actors.Application.Tests;

/// <summary>The sample, with real processes that are killed.</summary>
[Collection(nameof(RealProcesses))]
public sealed class CartsTests
{
    [LongFact]
    public async Task All_carts_are_awake_again_after_all_nodes_were_killed()
    {
        var folder = Directory.CreateTempSubdirectory("actors-carts-").FullName;
        var output = new StringWriter { NewLine = "\n" };
        await Story.TellAsync(Ports.Free(3), folder, output);
        Directory.Delete(folder, recursive: true);

        var page = ManualPage.Read("docs/develop/persistence.md");
        Assert.Contains($"$ dotnet run --project docs/samples/Actors.Carts\n{output}```", page, StringComparison.Ordinal);
    }
}
