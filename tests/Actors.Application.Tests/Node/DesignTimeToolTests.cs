using Actors.Hosting;
using Actors.Persistence.Projections;
using Actors.Typed;
using Akka.Hosting;
using Akka.Persistence.Query;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Application.Tests;

/// <summary>Tools that build or start the host only to inspect it.</summary>
public sealed class DesignTimeToolTests
{
    [Fact]
    public void An_ordinary_process_is_no_tool() => Assert.Null(DesignTimeTools.Current);

    [Theory, Gate]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_tool_gets_all_services_but_touches_no_folder_and_no_target_of_a_projection(bool hasNodeSettings)
    {
        var folder = Path.Combine(Path.GetTempPath(), $"actors-tool-{Guid.NewGuid():N}");
        var settings = hasNodeSettings ? DiaryApp.NodeSettings(0, Ports.Free(3), folder) : [$"Actors:DataDirectory={folder}"];
        await using var app = new DiaryApp("Production", settings, builder =>
        {
            builder.Services.AddSingleton(DesignTimeTools.NodeFor("a generator"));
            builder.AddActors("diary", all => DiaryApp.Declare(all.AddProjection<Mails>("mails").ConfigureAkka(akka =>
                akka.AddHocon("akka.persistence.journal.plugin = a-database-of-production", HoconAddMode.Prepend))));
        });

        await app.StartAsync();

        Assert.Equal(["tea!"], await app["ann"].Ask(new Write("tea")));
        await app.System.WaitForProjectionAsync("lines", "diary-ann", DiaryApp.Patience);
        Assert.Equal(1, await app.Get<TypedGroup<Written, long>>().QueryAsync(new AllLines()));
        Assert.Equal(["lines"], (await app.System.GetProjections().ListAsync()).Select(projection => projection.Name));
        Assert.False(Directory.Exists(folder));
    }

    private sealed class Mails : AtLeastOnceProjection
    {
        protected override Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation) => Task.CompletedTask;
    }
}
