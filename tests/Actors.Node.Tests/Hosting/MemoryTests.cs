using Actors.Hosting;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Storage;
using Akka.Configuration;

namespace Actors.Tests.HostingTests;

/// <summary>The setting <c>actors.memory</c>.</summary>
public sealed class MemoryTests
{
    private const int ValueBytes = 60_000;

    [Fact, Gate]
    public async Task The_groups_of_a_node_share_the_memory_for_histories()
    {
        await using var nodes = await new EmbeddedNodes(1, options =>
        {
            options.Memory = MemoryBudget.Least;
            options.AddGroup("second", () => new KeyValueMachine());
        }).StartAsync();
        var revisions = new List<long>();
        for (var i = 0; i < 100; i++)
            revisions.Add((await nodes.Keys(1).TryPutAsync("one"u8.ToArray(), new byte[ValueBytes])).Revision);

        var kept = (int)(MemoryBudget.Least / 4 / 2 / ValueBytes);
        Assert.Equal(revisions[^kept], (await nodes.Keys(1).WatchAsync(default, after: revisions[^(kept + 1)]).FirstAsync()).Revision);
        var tooEarly = nodes.Keys(1).WatchAsync(default, after: revisions[^(kept + 2)]);
        await Assert.ThrowsAsync<CompactedException>(async () => await tooEarly.FirstAsync());
    }

    [Fact]
    public void The_setting_is_read_with_its_unit() => Assert.Equal(200L << 20, Read("200 MiB").Memory);

    [Theory]
    [InlineData("512", "actors.memory = 512 bytes is too little: it must be at least 32 MiB")]
    [InlineData("100000 GiB", "actors.memory = 102400000 MiB is more than this process may use: ")]
    public void Too_little_and_too_much_are_refused_in_one_line(string memory, string line) =>
        Assert.StartsWith(line, Assert.Throws<ConfigurationException>(() => Read(memory)).Message, StringComparison.Ordinal);

    private static ReplicationOptions Read(string memory) => ReplicationOptions.Read(ConfigurationFactory.ParseString($$"""
        actors {
          cluster = demo
          node = n1
          data-directory = data
          nodes.n1 = "127.0.0.1:4051"
          groups.default {}
          memory = {{memory}}
        }
        """));
}
