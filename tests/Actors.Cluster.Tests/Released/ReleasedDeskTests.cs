namespace Actors.Cluster.Tests;

/// <summary>An application of 0.5.0 changes to <c>AddReplication</c>. The archive's README.txt says what its data has.</summary>
[Collection(nameof(Undisturbed)), Gate]
[Trait("Part", "applications")]
public sealed class ReleasedDeskTests(DeskBuild build, ITestOutputHelper output) : IClassFixture<DeskBuild>
{
    [Fact]
    public async Task Its_entities_start_without_a_message_and_the_handler_gets_the_effect_that_an_actor_had_claimed()
    {
        using var scratch = new Scratch();
        var folder = await ReleasedArchive.UnpackAsync(ReleasedArchive.Desk, scratch);
        string[] lines = ["ann has started with: tea milk rum.", "bob has started with: salt.", "the mail 'behind' is sent."];

        using var desk = new ArchivedApplication(build.CommandLine, folder, "data", ["n1"], "cluster = desk", output);

        foreach (var line in lines)
            await RealCluster.UntilAsync(line, () => desk.Log.Contains(line, StringComparison.Ordinal));
        var mails = desk.Log.Split('\n').Where(line => line.StartsWith("the mail", StringComparison.Ordinal));
        Assert.Equal(["the mail 'claimed' is sent.", "the mail 'behind' is sent."], mails);
    }
}
