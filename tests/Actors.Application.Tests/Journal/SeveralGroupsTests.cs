using Akka.Configuration;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;

namespace Actors.Application.Tests;

public sealed class SeveralGroupsTests : JournalNode
{
    private static readonly string[] Ids = [.. "abcdefghijkl".Select(letter => $"{letter}")];

    [Fact, Gate]
    public async Task Queries_read_all_groups_and_continue_after_every_offset()
    {
        await StartAsync(groups: 3);
        var live = AllAsync(Queries.EventsByTag("2", Offset.NoOffset()).Take(Ids.Length));
        var liveIds = AllAsync(Queries.PersistenceIds().Take(Ids.Length));
        await Task.WhenAll(Ids.Select(id => WriteAsync(JournalPlugins.Replicated, id, 1, 3)));

        Assert.Equal(Ids.Select(id => $"{id} 2"), Texts(await live));
        Assert.Equal(Ids, (await liveIds).Order());
        Assert.Equal(["l 2", "l 3"], Texts(await AllAsync(Queries.CurrentEventsByPersistenceId("l", 2, long.MaxValue))));
        var all = await AllAsync(Queries.CurrentAllEvents(Offset.NoOffset()));
        Assert.All(Ids, id => Assert.Equal([1, 2, 3], all.Where(item => item.PersistenceId == id).Select(item => item.SequenceNr)));
        Assert.Equal(all.Select(item => item.Offset).Order(), all.Select(item => item.Offset));
        Assert.Equal("3.12.21", all[^1].Offset.ToString());      // stored journals depend on this spread of the ids
        foreach (var (index, item) in all.Index())
            Assert.Equal(Texts(all.Skip(index + 1)), Texts(await AllAsync(Queries.CurrentAllEvents(GroupOffsets.Parse(item.Offset.ToString())))));
        Assert.Throws<ArgumentException>(() => Queries.AllEvents(Offset.Sequence(5)));
        Assert.Throws<ArgumentException>(() => Queries.AllEvents(GroupOffsets.Parse("1.2")));
    }

    [Fact, Gate]
    public async Task Another_number_of_groups_is_refused_and_harms_nothing()
    {
        await StartAsync(groups: 2);
        await WriteAsync(JournalPlugins.Replicated, "cart", 1, 1);

        await StartAsync(groups: 3);
        foreach (var request in (Task[])[Client(JournalPlugins.Replicated).ReplayAsync("cart", 1, 9, 9), Client(JournalPlugins.Replicated).LoadSnapshotAsync("cart"), WriteAsync(JournalPlugins.Replicated, "new", 1, 1)])
            Assert.Contains("groups = 3 is refused: the journal was founded with groups = 2", (await Assert.ThrowsAsync<InvalidOperationException>(() => request)).Message, StringComparison.Ordinal);

        await StartAsync(groups: 2);
        Assert.Equal(["cart 1"], Texts(await AllAsync(Queries.CurrentAllEvents(Offset.NoOffset()))));
    }

    [Fact]
    public async Task A_read_founds_no_journal_and_data_without_a_number_means_one_group()
    {
        var group = new AppliedGroup(new JournalMachine());
        var client = new JournalClient(group, TimeProvider.System, TimeSpan.FromSeconds(10));
        await new JournalGroups([client], "groups").ReaderAsync("cart");
        Assert.Empty(group.Places);

        await client.WriteAsync("cart", 1, [(default, [])]);
        Assert.Equal(1, (await client.FoundAsync(4)).Groups);
    }

    [Theory]
    [InlineData("0")]
    [InlineData("65")]
    [InlineData("many")]
    public void The_number_of_groups_is_from_1_to_64(string number) => Assert.Throws<ConfigurationException>(
        () => new PluginSettings($"akka.persistence.journal.replicated.groups = {number}").NamesOf("persistence"));

    [Theory]
    [InlineData("")]
    [InlineData("1..2")]
    [InlineData("1.-2")]
    [InlineData("99999999999999999999")]
    public void A_text_that_is_no_offset_is_refused(string text) => Assert.Throws<FormatException>(() => GroupOffsets.Parse(text));

    private static IEnumerable<string> Texts(IEnumerable<EventEnvelope> events) => events.Select(item => (string)item.Event).Order();
}
