namespace Actors.Cluster.Tests;

/// <summary><c>actors repair</c> and <c>actors accept-loss</c> on a cluster of <c>actors up</c>.</summary>
[Collection(nameof(MostlyWaiting))]
public class AcceptLossTests(ITestOutputHelper output)
{
    [LongFact]
    public Task A_group_without_a_quorum_continues_from_one_replica_and_its_status_shows_the_loss() => WithUpAsync(async up =>
    {
        await up.WholeAsync();
        await up.CommandAsync("put", "kept", "1").SucceedsAsync();
        await up.CommandAsync("accept-loss", "--yes").FailsAsync(1, "has a primary");
        await up.CommandAsync("kill", "n2").SucceedsAsync();
        await up.CommandAsync("put", "kept", "2").SucceedsAsync();
        await up.CommandAsync("kill", "n3").SucceedsAsync();
        await RealCluster.UntilAsync("no primary", async () => await up.StatusAsync() is { } status && status.Groups.Single().Primary is null ? status : null);
        Assert.Matches("no other primary|no other node is running", (await up.CommandAsync("repair", "n1").FailsAsync(1)).Error);

        using var scratch = new Scratch();
        var saved = scratch.File("survivor.backup");
        await up.CommandAsync("accept-loss", "--save", saved).FailsAsync(2, "add --yes");
        Assert.Contains("kept", await File.ReadAllTextAsync(saved), StringComparison.Ordinal);
        var accepted = await up.CommandAsync("accept-loss", "--yes").SucceedsAsync("continues from n1");
        output.WriteLine($"{accepted}");
        Assert.Contains("n3 (unreachable)", accepted.Error, StringComparison.Ordinal);
        Assert.Equal("2", (await up.CommandAsync("get", "kept").SucceedsAsync()).Output.Trim());
        await up.CommandAsync("put", "kept", "3").SucceedsAsync();

        await up.CommandAsync("start", "n2").SucceedsAsync();
        await up.CommandAsync("start", "n3").SucceedsAsync();
        await up.WholeAsync();
        Assert.Contains("group default lost data", (await up.CommandAsync("status").SucceedsAsync()).Output, StringComparison.Ordinal);
        await up.CommandAsync("verify").SucceedsAsync("agree");
        await up.CommandAsync("repair", "n2").FailsAsync(1, "not out of service");

        // A stopped node may be repaired too. A machine that was wiped on purpose comes back in the same way.
        await up.CommandAsync("kill", "n2").SucceedsAsync();
        await up.CommandAsync("repair", "n2").SucceedsAsync("is a member again");
        Assert.Equal("3", (await up.CommandAsync("get", "kept").SucceedsAsync()).Output.Trim());
        await up.CommandAsync("verify").SucceedsAsync("agree");
    });

    [LongFact]
    public Task A_chain_continues_from_its_last_member_after_an_operator_accepts_the_loss_of_the_directory_too() => RealUp.WithAsync(output, async (up, _) =>
    {
        await up.WholeAsync();
        await up.CommandAsync("put", "kept", "0").SucceedsAsync();
        await up.CommandAsync("accept-loss", "--yes").FailsAsync(1, "has a head");
        foreach (var node in (string[])["n1", "n2", "n3"])
        {
            await up.CommandAsync("kill", node).SucceedsAsync();
            await up.CommandAsync("put", "kept", node).SucceedsAsync();
        }

        await up.WholeAsync(members: 2);
        await up.CommandAsync("kill", "n4").SucceedsAsync();
        await up.CommandAsync("put", "kept", "4").FailsAsync(3);
        await up.CommandAsync("accept-loss", "--yes").FailsAsync(1, "accept-loss --group actors.directory");
        await up.CommandAsync("accept-loss", "--yes", "--group", "actors.nothing").FailsAsync(2, "no group 'actors.nothing'");
        await up.CommandAsync("accept-loss", "--yes", "--group", "actors.directory").SucceedsAsync("continues from n5");

        // The directory cannot know whether n4 was in a later view. But if n5 led the directory, it may have written its own next view there before it noticed that n4 is gone. The group then continues.
        var status = await RealCluster.UntilAsync("the directory to wait for n4, or the group to continue", async () =>
            (await up.CommandAsync("status")).Output is var text && (text.Contains(" head ", StringComparison.Ordinal)
                ? (await up.StatusAsync())?.Groups.All(group => group.IsWhole(1)) == true       // n5 may also be the head of the old view
                : text.Contains("waits for n4", StringComparison.Ordinal)) ? text : null);
        var isLost = !status.Contains(" head ", StringComparison.Ordinal);
        if (isLost)
            await up.CommandAsync("accept-loss", "--yes").SucceedsAsync("continues from n5");
        await up.WholeAsync(members: 1);
        Assert.Equal("n3", (await up.CommandAsync("get", "kept").SucceedsAsync()).Output.Trim());
        await up.CommandAsync("put", "kept", "4").FailsAsync(3, "min-in-view");
        await up.CommandAsync("accept-loss", "--all", "--yes").FailsAsync(1, "min-in-view");

        foreach (var node in (string[])["n1", "n2", "n3", "n4"])
            await up.CommandAsync("start", node).SucceedsAsync();
        await up.WholeAsync();
        await up.CommandAsync("put", "kept", "5").SucceedsAsync();
        Assert.Equal(isLost, (await up.CommandAsync("status").SucceedsAsync()).Output.Contains("group default lost data", StringComparison.Ordinal));
        await up.CommandAsync("verify").SucceedsAsync("agree");
    }, config: NodeProgram.ChainConfig, count: 5);

    [LongFact]
    public async Task A_chain_continues_from_another_replica_and_its_lost_last_member_joins_again_later()
    {
        using var scratch = new Scratch();
        var config = scratch.File("two-links.conf");
        await File.WriteAllTextAsync(config, $$"""
            include "{{NodeProgram.ChainConfig.Escaped()}}"
            actors.groups.default { members = [n1, n2], min-in-view = 1 }
            actors.directory.members = [n3, n4, n5]
            """);
        await RealUp.WithAsync(output, async (up, _) =>
        {
            await up.WholeAsync(members: 2);
            await up.CommandAsync("put", "kept", "1").SucceedsAsync();
            await up.CommandAsync("kill", "n2").SucceedsAsync();
            await up.CommandAsync("put", "lost", "1").SucceedsAsync();
            await up.CommandAsync("kill", "n1").SucceedsAsync();
            await up.CommandAsync("start", "n2").SucceedsAsync();
            var accepted = await RealCluster.UntilAsync("an accepted loss", async () => await up.CommandAsync("accept-loss", "--yes") is { ExitCode: 0 } done ? done : null);
            Assert.Contains("continues from n2", accepted.Error, StringComparison.Ordinal);
            Assert.Equal("1", (await up.CommandAsync("get", "kept").SucceedsAsync()).Output.Trim());
            await up.CommandAsync("get", "lost").FailsAsync(1);
            await up.CommandAsync("put", "kept", "2").SucceedsAsync();
            Assert.Contains("group default lost data", (await up.CommandAsync("status").SucceedsAsync()).Output, StringComparison.Ordinal);

            // This node has committed entries that the others have given up. It puts them aside.
            await up.CommandAsync("start", "n1").SucceedsAsync();
            Assert.Equal(["n2", "n1"], (await up.WholeAsync(members: 2)).Groups.Single().Members.Select(member => member.Node));
            await up.CommandAsync("get", "lost").FailsAsync(1);
            await up.CommandAsync("verify").SucceedsAsync("agree");
        }, config: config, count: 5);
    }

    private Task WithUpAsync(Func<RealUp, Task> test) => RealUp.WithAsync(output, (up, _) => test(up));
}
