using Actors.Broadcast;
using Actors.Hosting;
using Actors.Persistence.Projections;
using Actors.Replication.Operations;

namespace Actors.Application.Tests.Erasing;

/// <summary>An operator's purge reports no success while a copy is left.</summary>
[Gate]
public sealed class ConfirmedPurgeTests : ErasureTest
{
    [Fact]
    public async Task It_fails_until_a_projection_of_all_events_has_handled_the_erasure_which_is_never_skipped()
    {
        var settings = new ProjectionSettings { ReadsErasures = true, Retries = 0, OnFailure = OnFailure.Skip };
        var node = await Cluster.StartNodeAsync(app => Declare(app.AddProjection<Gazette>("gazette", settings: settings)));
        var marker = NewMarker();
        await ResidentAt(node).Ask(new Relocate(marker));
        await CatchUpAsync(node);
        Street.IsBlocked = true;
        await ResidentAt(node).Ask(new ForgetResident());

        var failure = await Assert.ThrowsAsync<OperationFailedException>(() => AdminOf(node).PurgeAsync());

        Assert.Contains("projection 'gazette' is stopped", failure.Message);
        Assert.Contains((await ShowAsync(node)).Waiting, line => line.Contains("'gazette'"));
        Street.IsBlocked = false;
        await node.System.GetProjections().ResumeAsync("gazette");
        Assert.Empty((await AdminOf(node).PurgeAsync()).Remains);
        Assert.Contains("erased residents|ann", Street.Seen);
        Assert.False(IsInFiles(marker));
        Assert.Contains((await ShowAsync(node)).Done, line => line.StartsWith("nodes: no file", StringComparison.Ordinal));
    }

    [Fact]
    public async Task It_removes_the_hash_of_an_erased_unique_key()
    {
        var node = await Cluster.StartNodeAsync(Declare);
        await ResidentAt(node).Ask(new Relocate(NewMarker()));
        await ResidentAt(node).Ask(new ForgetResident());
        var admin = HostParts.Of(node.System).IndexAdmin;
        var index = admin.All.Single().In(admin.Groups!).Definition.Id;
        Assert.NotEqual(0, await CountReviewsAsync());

        await AdminOf(node).PurgeAsync();

        Assert.Equal(0, await CountReviewsAsync());

        async Task<int> CountReviewsAsync() =>
            (await Task.WhenAll(admin.Groups!.Unchecked.Select(group => group.Indexes.ReadReviewsAsync(index))))
                .Sum(page => page.Items.Count);
    }

    [Fact]
    public async Task It_fails_for_a_projection_that_no_program_has_any_more()
    {
        Hocon = "akka.persistence.journal.replicated.keep-deleted-events = 0";
        var settings = new ProjectionSettings { ReadsErasures = true };
        var node = await Cluster.StartNodeAsync(app => Declare(app.AddProjection<Gazette>("gazette", settings: settings)));
        await ResidentAt(node).Ask(new Relocate("Elm Street"));
        await ResidentAt(node).WaitForProjectionAsync("gazette", DiaryApp.Patience);
        await Cluster.StopAsync(node);
        node = await Cluster.StartNodeAsync(Declare);
        await ResidentAt(node).Ask(new ForgetResident());

        var failure = await Assert.ThrowsAsync<OperationFailedException>(() => AdminOf(node).PurgeAsync());

        Assert.Contains("no running program handles erasures in projection 'gazette'", failure.Message);
    }

    [Fact]
    public async Task It_names_a_waiting_effect_and_then_its_topic_until_that_is_emptied()
    {
        var node = await Cluster.StartNodeAsync(Declare);
        var marker = NewMarker();
        Street.IsBlocked = true;
        await ResidentAt(node).Ask(new Relocate(marker, "topic"));
        await ResidentAt(node).Ask(new ForgetResident());
        Assert.Contains((await ShowAsync(node)).Waiting, line => line.Contains("is not delivered yet"));
        Street.IsBlocked = false;

        Assert.Contains("actors topic empty moves", Assert.Single((await AdminOf(node).PurgeAsync()).Remains));
        await AdminOf(node).EmptyTopicAsync("moves");

        Assert.Empty((await AdminOf(node).PurgeAsync()).Remains);
        Assert.False(IsInFiles(marker));
        await GetsGapAsync(node);
    }

    [Fact]
    public async Task It_names_the_reply_of_an_asked_entity_until_that_has_expired()
    {
        var node = await Cluster.StartNodeAsync(app =>
            Declare(app.ConfigureJournal(group => group with { TokenRetention = TimeSpan.FromSeconds(8) })));
        var marker = NewMarker();
        await ResidentAt(node).Ask(new Relocate(marker, "ask"));
        await ResidentAt(node).Ask(new ForgetResident());

        Assert.Contains("token-retention", Assert.Single((await AdminOf(node).PurgeAsync()).Remains));

        await Eventually.TrueAsync("nothing remains", async () => (await AdminOf(node).PurgeAsync()).Remains is []);
        Assert.False(IsInFiles(marker));
    }

    [Theory]
    [InlineData("event", 0)]
    [InlineData("token", 1)]
    public async Task Behind_thousands_of_tokens_it_names_only_a_reply_to_an_entity(string path, int remains)
    {
        var node = await Cluster.StartNodeAsync(Declare);
        var office = node.Get<Entities<PostOffice>>()["far"];
        foreach (var some in Enumerable.Range(0, JournalMachine.MaxSteps + 10).Chunk(100))
            await Task.WhenAll(some.Select(number => office.Ask(new Stamp(""), token: $"{number}")));
        await ResidentAt(node).Ask(new Relocate(NewMarker(), path));
        await ResidentAt(node).Ask(new ForgetResident());

        Assert.Equal(remains, (await AdminOf(node).PurgeAsync()).Remains.Count);
    }

    [Fact]
    public async Task A_node_without_a_group_confirms_when_it_has_purged_by_itself()
    {
        var ports = Ports.Free(4);
        var nodes = await Task.WhenAll(ports.Select((_, node) => Cluster.StartNodeAsync(DeclareOffices, node, ports)));
        await nodes[0].Get<Entities<PostOffice>>()["near"].Ask(new Stamp(""));
        var holders = (await AdminOf(nodes[0]).PurgeAsync()).Nodes.Select(node => node.Value);
        var idle = Assert.Single(Enumerable.Range(0, ports.Length), node => !holders.Contains($"n{node}"));
        var asked = nodes[(idle + 1) % ports.Length];

        await Cluster.StopAsync(nodes[idle]);
        var failure = await Assert.ThrowsAsync<OperationFailedException>(() => AdminOf(asked).PurgeAsync());
        var back = await Cluster.StartNodeAsync(DeclareOffices, idle, ports);

        Assert.Contains($"n{idle} is no member and cannot be asked", failure.Message);
        await Eventually.TrueAsync("it is clean", () => HostParts.Of(back.System).Disk.Labels[Purge.IdleLabel] is Purge.IdleAndClean);
        Assert.Empty((await AdminOf(asked).PurgeAsync()).Remains);

        static void DeclareOffices(ActorsBuilder app) => app.AddEntity<PostOffice>("offices", shards: 1);
    }

    [Theory]
    [InlineData(Ordering.Total)]
    [InlineData(Ordering.Fifo)]
    public async Task A_topic_deletes_a_message_after_its_retention_and_goes_on(Ordering order)
    {
        var node = await Cluster.StartNodeAsync(app =>
            app.AddTopic<Relocated>("moves", new BroadcastSpec(Reliability.UniformReliable, order), retention: TimeSpan.FromSeconds(3)));
        var topic = node.Get<Topic<Relocated>>();
        await topic.PublishAsync(new Relocated("old"));
        Assert.Equal(0, (await FirstAsync(node)).Missed);

        await GetsGapAsync(node);

        var later = topic.ListenAsync();
        await topic.PublishAsync(new Relocated("new"));
        Assert.Equal("new", (await later.FirstAsync()).Message?.Address);
    }

    private static Task GetsGapAsync(DiaryApp node) =>
        Eventually.TrueAsync("a new subscriber gets a gap", async () => await FirstAsync(node) is { Missed: 1, Payload.IsEmpty: true });

    private static ValueTask<Delivered> FirstAsync(DiaryApp node) =>
        node.Get<IBroadcast>().Group("moves").SubscribeAsync(BroadcastCursor.Start).FirstAsync();
}
