using Actors.Replication;

namespace Actors.Tests.NodeTests;

/// <summary>Long answers from a node that keeps its connections open, but has nothing more to give.</summary>
public sealed class SilentNodeTests : CommandTest
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(40);

    [LongFact]
    public async Task When_a_node_hangs_a_watch_continues_at_the_next_node_and_a_backup_fails()
    {
        using var events = new CannedServer("200 OK\r\nContent-Type: text/event-stream", hangsAfter: "id: 1\n\nid: 2\nevent: put\nda");
        using var bytes = new CannedServer("200 OK", hangsAfter: "the first bytes");
        await Node.PutAsync("a", "seen");
        await Node.PutAsync("a", "half sent");

        var ends = await Task.WhenAll(
            RunAsync("watch", "--count", "1", "--timeout", "5", "--at", $"http://{events.Host},{Node.Url}"),
            RunAsync("backup", Path.Combine(Folder, "backup"), "--timeout", "5", "--at", $"http://{bytes.Host}")).WaitAsync(Limit);

        Assert.Equal((0, "2\tput\ta\thalf sent\n"), (ends[0].ExitCode, ends[0].Output));
        Assert.Equal((3, "the backup was not written: the node has sent nothing for 10 s\n"), (ends[1].ExitCode, ends[1].Error));
        Assert.Empty(Directory.GetFiles(Folder));
    }

    [Fact, Gate]
    public async Task A_watch_leaves_a_node_that_is_cut_off_from_its_group()
    {
        await using var cutOff = await NodeServer.StartAsync();
        cutOff.Group.Canned.Enqueue(new GroupReply(Outcome.Unavailable, default, 0, default, "no primary"));
        await Node.PutAsync("a", "1");

        var (exitCode, output, _) = await RunAsync("watch", "--after", "0", "--count", "1", "--at", $"{cutOff.Url},{Node.Url}").WaitAsync(Limit);

        Assert.Equal((0, "1\tput\ta\t1\n"), (exitCode, output));
    }
}
