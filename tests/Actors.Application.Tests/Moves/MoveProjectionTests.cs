using Actors.Application.Tests.Durable;
using Actors.Hosting;
using Actors.Hosting.Projections;
using Actors.Persistence.Projections;
using Actors.Replication.Operations;
using Actors.Typed;
using Akka.Hosting;
using Akka.Persistence.Query;

namespace Actors.Application.Tests.Moves;

/// <summary>Each event sends its messages once, also when its journal moves.</summary>
[Gate]
public sealed class MoveProjectionTests : MoveTest
{
    private const string Name = "mails";

    private static readonly string[] Books = ["ann", "bob", "cy", "dan", "eve"];

    private ProjectionAdmin Projections => App.System.GetProjections();

    [Fact]
    public async Task A_sending_projection_that_is_behind_keeps_the_journal_where_it_is()
    {
        await StartAsync(groups: 1, hasMoved: false, actors => actors.AddProjection<Mails>(Name)
            .ConfigureAkka(akka => akka.AddHocon($"{From}.timeout = 10 s", HoconAddMode.Prepend)));
        await RunAsync("record a");
        await App.System.WaitForProjectionAsync(Name, "book-ann", DiaryApp.Patience);
        await Projections.PauseAsync(Name);

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(CompleteAsync);

        Assert.StartsWith("projection 'mails' has not handled all events", failure.Message);
        Assert.Equal(["a", "b"], await RunAsync("record b"));
    }

    [Fact]
    public async Task A_handler_continues_with_the_first_new_event_and_keeps_what_it_has_done()
    {
        await MoveAsync<Mails>(new() { StartFrom = StartFrom.Now, Slices = 2 });

        var refusal = await Assert.ThrowsAsync<OperationFailedException>(() => Projections.RebuildWithMessagesAsync(Name));
        await Projections.RebuildWithoutMessagesAsync(Name);

        Assert.Contains("all events from before the journal's move: let it continue with --without-messages", refusal.Message);
        await CatchUpAsync();
        Assert.Equal(Books.Select(id => $"new-{id}"), Knobs.Seen.OfType<string>().Distinct().Order());
        var later = await Assert.ThrowsAsync<OperationFailedException>(() => Projections.RebuildWithMessagesAsync(Name));
        Assert.EndsWith("all events from before the journal's move: remove that setting", later.Message);
    }

    [Fact]
    public async Task A_state_machine_gets_all_events_again_and_sends_only_for_the_new_ones_in_each_rebuild()
    {
        await MoveAsync<Letters>(new() { Slices = 2 });

        for (var rebuild = 0; rebuild < 2; rebuild++)
        {
            await Projections.RebuildWithoutMessagesAsync(Name);

            await CatchUpAsync();
            var backlog = (await HostParts.Of(App.System).Host.Node.Replication.StatusAsync(new(Name), DiaryApp.Patience))[0].Backlog!;
            Assert.Equal(2 * Books.Length, await App.Get<TypedGroup<string, long>>().QueryAsync(""));
            Assert.Equal(2 * Books.Length, backlog.Messages + backlog.Parked);
        }
    }

    /// <summary>Each book gets one line before the move, and one after it.</summary>
    private async Task MoveAsync<T>(ProjectionSettings settings) where T : class, IProjection
    {
        await StartAsync(groups: 1, hasMoved: false, actors => actors.AddProjection<T>(Name, Source.All, settings));
        await UntilAsync(slice => slice.State is ProjectionState.Running);
        await Task.WhenAll(Books.Select(id => RunAsync($"record old-{id}", id)));
        await CompleteAsync();

        Knobs = new Knobs();
        await StartAsync(groups: 1, hasMoved: true, actors => actors.AddProjection<T>(Name, Source.All.In(To), settings));
        await Task.WhenAll(Books.Select(id => RunAsync($"record new-{id}", id)));
        await UntilAsync(slice => slice.Error.Contains(To));
        Assert.StartsWith($"stopped: {Name}", (await MixedCluster.HealthAsync(App, "projections")).Description);
    }

    private Task UntilAsync(Predicate<SliceStatus> holds) => Eventually.TrueAsync("the node offers the projection", async () =>
        await Projections.ListAsync() is [{ Slices: [var slice, ..] }] && holds(slice));

    private Task CatchUpAsync() =>
        Task.WhenAll(Books.Select(id => App.System.WaitForProjectionAsync(Name, $"book-{id}", DiaryApp.Patience)));

    [KeepsNoPersonalData]
    internal sealed class Mails(Knobs knobs) : AtLeastOnceProjection
    {
        protected override Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation)
        {
            if (envelope.Event is Jotted line)
                knobs.Seen.Enqueue(line.Text);
            return Task.CompletedTask;
        }

        protected override Task ClearAsync(CancellationToken cancellation)
        {
            knobs.Seen.Enqueue("cleared");
            return Task.CompletedTask;
        }
    }

    /// <summary>Its messages stay in the backlog. The empty command only counts the lines.</summary>
    [KeepsNoPersonalData]
    internal sealed class Letters : MessagingStateMachine<string, long>, IProjection<string>
    {
        protected override bool RunsOnce => true;

        public string? CommandOf(EventEnvelope envelope) => (envelope.Event as Jotted)?.Text;

        protected override long Apply(string command)
        {
            if (command is "")
                return Counter("lines").Value;
            Send("absent", command);
            return Counter("lines").Add(1);
        }
    }
}
