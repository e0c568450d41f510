using Actors.Application.Tests.FrontEnds;
using Actors.Replication.Operations;
using Microsoft.Extensions.Hosting;

namespace Actors.Application.Tests.Indexes;

/// <summary>Queries and live lists at a node and at a thin client.</summary>
[Gate]
public sealed class LiveListTests : FrontEndTest
{
    [Theory, InlineData(true), InlineData(false)]
    public async Task A_live_list_gives_each_page_that_differs_and_ends_with_its_host(bool isThin)
    {
        var app = await StartAsync(isThin);
        var customers = app.Get<Entities<ICustomer>>();
        var rome = app.Get<EntityIndex<ByCity>>().Where(row => row.City == "Rome");
        await using var pages = rome.WatchAsync(2).GetAsyncEnumerator();
        Assert.Equal("", await NextAsync(pages));

        await customers["ann"].Ask(new Customer(City: "Rome", Score: 1));
        Assert.Equal("ann", await NextAsync(pages));
        await customers["bob"].Ask(new Customer(City: "Oslo"));
        await customers["cy"].Ask(new Customer(City: "Rome", Score: 2));
        await using (var second = rome.WatchAsync(2).GetAsyncEnumerator())
            Assert.Equal("cy ann", await NextAsync(second));
        Assert.Equal("cy ann", await NextAsync(pages));
        await customers["ann"].Ask(new ForgetCustomer());
        Assert.Equal("cy", await NextAsync(pages));

        app.Get<IHostApplicationLifetime>().StopApplication();
        Assert.False(await pages.MoveNextAsync().AsTask().WaitAsync(DiaryApp.Patience));
    }

    [Fact]
    public async Task A_thin_client_sees_its_own_writes_and_its_taken_keys()
    {
        var client = await StartAsync(isThin: true);
        var customers = client.Get<Entities<ICustomer>>();
        var tags = string.Join(' ', Enumerable.Range(0, 200));

        foreach (var each in Enumerable.Range(0, 10))
        {
            await customers[$"c{each}"].Ask(new Customer($"m{each}", new string('x', 100), Cents: each, Tags: tags));
            Assert.Equal($"c{each}", (await client.Get<EntityIndex<ByMail>>().FindAsync(row => row.Mail == $"M{each}"))?.Id);
        }

        Assert.Equal(45, await client.Get<EntityIndex<ByCity>>().SumAsync());
        Assert.Equal(1_000, (await client.Get<EntityIndex<ByTag>>().PageAsync(1_000)).Items.Count);
        Assert.Equal(
            "by-mail", (await Assert.ThrowsAsync<OperationFailedException>(() => customers["x"].Ask(new Customer("m1")))).TakenIndex);
    }

    private static async Task<string> NextAsync(IAsyncEnumerator<IndexPage<ByCity>> pages)
    {
        Assert.True(await pages.MoveNextAsync().AsTask().WaitAsync(DiaryApp.Patience));
        return string.Join(' ', pages.Current.Items.Select(item => item.Id));
    }

    private async Task<DiaryApp> StartAsync(bool isThin)
    {
        var node = await Cluster.StartNodeAsync(app => app.AddEntity<IndexedCustomer>("customers", shards: 2));
        return isThin ? await Cluster.StartThinClientAsync() : node;
    }
}
