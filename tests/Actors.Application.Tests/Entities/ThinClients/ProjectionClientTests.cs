using Actors.Application.Tests.Durable;
using Actors.Hosting;
using Actors.Persistence.Projections;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;

namespace Actors.Application.Tests.FrontEnds;

/// <summary>A thin client uses projections that its own program does not have.</summary>
[Gate]
public sealed class ProjectionClientTests : FrontEndTest
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_thin_client_gets_no_answer_from_a_projection_that_is_catching_up(bool addsGroupItself)
    {
        var first = await Cluster.StartNodeAsync(AddBooks);
        await first.Get<Entities<Notebook>>()["ann"].Ask(new Script("record a; record broken; record b"));
        await Cluster.StopAsync(first);
        var node = await Cluster.StartNodeAsync(app =>
            AddBooks((addsGroupItself ? app.AddGroup<Lines>("lines") : app).AddProjection<Lines>("lines")));
        var client = await Cluster.StartThinClientAsync();
        var lines = new TypedGroup<string, long>(client.System.GetReplication().Group("lines"));

        await Eventually.TrueAsync("the query fails with the offset", async () =>
            await Record.ExceptionAsync(() => lines.QueryAsync(new Total(), timeout: TimeSpan.FromSeconds(1))) switch
            {
                OperationFailedException { Outcome: Outcome.Unavailable } failure => failure.Message.Contains("catching up, at offset 1:"),
                var other => throw new InvalidOperationException("the query was not held back", other),
            });

        await node.System.GetProjections().SkipAsync("lines", "book-ann", 2);
        Assert.Equal(2, await lines.QueryAsync(new Total(), timeout: DiaryApp.Patience));
    }

    [Fact]
    public async Task The_wait_of_a_thin_client_for_a_projection_of_another_class_throws()
    {
        await Cluster.StartNodeAsync(app => AddBooks(app.AddEntity<Archive>("archives", shards: 1).AddProjection<Lines>("lines")));
        var client = await Cluster.StartThinClientAsync();

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(
            () => client.Get<Entities<IArchive>>()["x"].WaitForProjectionAsync("lines", DiaryApp.Patience));

        Assert.Contains("does not read this entity", refusal.Message);
    }

    private static void AddBooks(ActorsBuilder app) => app.AddEntity<Notebook>("books", shards: 1);

    [Name("archives")] internal interface IArchive;

    private sealed record Total : IQuery<long>;

    [KeepsNoPersonalData]
    private sealed class Lines : StateMachine<string, long>, IProjection<Notebook, string>, IAnswers<Total, long>
    {
        public string? CommandOf(ProjectedEvent change) => change.Event is Jotted { Text: "broken" } ? throw new FormatException() : "line";

        public long Answer(Total query) => Counter("lines").Value;

        protected override long Apply(string command) => Counter("lines").Add(1);
    }
}
