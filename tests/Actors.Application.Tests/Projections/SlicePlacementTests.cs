using System.Text;
using Actors.Hosting.Projections;
using Actors.Replication.Operations;
using Actors.Typed;
using Actors.Wire;

namespace Actors.Application.Tests;

/// <summary>The group <c>projections</c> decides when and where a failing slice tries again.</summary>
public sealed class SlicePlacementTests
{
    private const string Name = "mails";

    private static readonly Retry FirstRetry = new(new EventId("a", 3), TimeSpan.FromSeconds(32));

    private readonly AppliedGroup _group = new(new ProjectionControl()) { Step = TimeSpan.FromSeconds(0.5) };
    private int _slices = 1;

    private TypedGroup<ControlRequest, ControlReply> Control => new(_group);

    [Fact, Gate]
    public async Task A_stopped_slice_tries_each_node_in_turn_with_pauses_that_grow_to_ten_minutes()
    {
        _group.RaiseLevel(1);
        var (nodes, pauses) = (new List<string>(), new List<int>());
        var (_, turn) = (await RoundAsync())[0];
        for (var attempt = 0; attempt < 7; attempt++)
        {
            await StopAsync(turn, FirstRetry);
            var (seconds, node) = (0, "");
            do
            {
                (node, turn) = (await RoundAsync())[0];
                seconds++;
            }
            while (turn.Task is ProjectionState.Stopped);
            Assert.True(turn.IsRetry);
            nodes.Add(node);
            pauses.Add(seconds);
        }

        Assert.Equal(["n2", "n1", "n2", "n1", "n2", "n1", "n2"], nodes);
        Assert.All(pauses.Zip([32, 64, 128, 256, 512, 600, 600]), pause => Assert.InRange(pause.First, pause.Second, pause.Second + 1));
    }

    [Theory, Gate]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_slice_that_is_paused_or_has_no_failing_event_waits_for_the_operator(bool isPaused)
    {
        _group.RaiseLevel(1);
        await StopAsync((await RoundAsync())[0].Turn, isPaused ? FirstRetry : null);
        if (isPaused)
            await Control.SubmitAsync(new ControlRequest.Order(Name, ProjectionOrder.Pause));

        for (var second = 0; second < 700; second++)
            Assert.Equal(ProjectionState.Stopped, (await RoundAsync())[0].Turn.Task);
    }

    [Fact, Gate]
    public async Task A_stuck_slice_moves_and_returns_for_the_load_only_after_ten_minutes()
    {
        _group.RaiseLevel(1);
        _slices = 2;
        await RoundAsync();
        var stuck = (await RoundAsync()).Single(slice => slice.Node == "n1").Turn;

        await Control.SubmitAsync(new ControlRequest.Note(Name, stuck, SliceNews.Stuck));

        for (var second = 0; second < 595; second++)
            Assert.Equal(["n2", "n2"], (await RoundAsync()).Select(slice => slice.Node));
        for (var second = 0; second < 10; second++)
            await RoundAsync();
        Assert.Equal(["n1", "n2"], (await RoundAsync()).Select(slice => slice.Node));
    }

    [Fact]
    public async Task Below_its_level_the_group_stores_what_the_released_programs_store()
    {
        var turn = (await RoundAsync())[0].Turn;
        foreach (var news in new[] { SliceNews.Stuck, SliceNews.Missed, SliceNews.Projected })
            await Control.SubmitAsync(new ControlRequest.Note(Name, turn, news));
        await StopAsync(turn, FirstRetry);

        Assert.EndsWith(
            """
            "Slices":[{"Node":"n1","Turn":8,"IsOpen":false,"Report":null,"StoppedBy":"why","Skipped":0,"LastSkipped":""}],"Workers":[
            """ + """
            {"Node":"n1","Shape":{"Source":"all events","Slices":1},"Seen":""},{"Node":"n2","Shape":{"Source":"all events","Slices":1},
            """ + """
            "Seen":""}],"IsPaused":false,"IsClearing":false}
            """,
            System.Text.RegularExpressions.Regex.Replace(Encoding.UTF8.GetString(_group.State.Last().Value), @"\d{4}-[^""]+", ""));
        var refusal = await Assert.ThrowsAsync<OperationFailedException>(
            () => new ProjectionAdmin(_group, TimeProvider.System).SkipAsync(Name, "a", 3));
        Assert.Equal($"projection 'mails' takes this order when all nodes have run {VersionNames.Own} together", refusal.Message);
    }

    private Task<ControlReply> StopAsync(Turn turn, Retry? retry) =>
        Control.SubmitAsync(new ControlRequest.Note(Name, turn, SliceNews.Stopped, "why") { Retry = retry });

    /// <summary>Both nodes beat, which takes a second. Returns the turns that they have afterwards.</summary>
    private async Task<List<(string Node, Turn Turn)>> RoundAsync()
    {
        foreach (var node in new[] { "n1", "n2" })
        {
            var beat = new ControlRequest.Beat(Name, node, new ProjectionShape("all events", _slices), []) { IsStateMachine = true };
            await Control.SubmitAsync(beat);
        }

        var record = (await Control.QueryAsync(new ControlRequest.Look(Name))).Record!;
        var slices = record.Slices.Index().Select(slice => (slice.Item.Node, TurnOf(slice.Index, slice.Item)));
        return [.. slices.OrderBy(slice => slice.Node, StringComparer.Ordinal)];

        Turn TurnOf(int index, SliceRecord slice) => new(index, slice.Turn, record.TaskOf(slice)) { IsRetry = slice.IsRetry };
    }
}
