using Actors.Hosting;
using Actors.Persistence.Projections;

namespace Actors.Application.Tests.Erasing;

/// <summary>A scan stands in the middle of <c>bob</c>, in a journal with one group. It has passed <c>ann</c>.</summary>
[Gate]
public sealed class ErasureScanTests : ErasureTest
{
    private static readonly string[] Ids = ["ann", "bob", "cat"];

    private readonly HeldScan _scan = new();

    [Theory]
    [InlineData("1 h", "1 2 3 erased 5 | 1 2 3 erased 5 | 1 2 3 erased 5")]
    [InlineData("0", "1 2 3 erased 5 | 1 erased 5 | erased 5")]
    public async Task An_erasure_during_a_scan_comes_after_the_erased_events_and_is_no_gap(string keepsFor, string expected)
    {
        var node = await StopInScanAsync(keepsFor);

        foreach (var id in Ids)
        {
            await ResidentAt(node, id).Ask(new ForgetResident());
            await ResidentAt(node, id).Ask(new Relocate($"{id} 5"));
        }

        Assert.DoesNotContain("projections: all have forgotten it", (await ShowAsync(node)).Done);
        await _scan.ResumeAsync(node.System);

        Assert.Equal(expected, await NumbersAsync(node));
        Assert.False((await node.System.GetProjections().StatusAsync(HeldScan.Name)).Slices[0].HasMissedEvents);
        await ShowsAsync(node, "projections");
    }

    [Fact]
    public async Task Events_that_are_deleted_during_a_scan_come_once_and_are_removed_after_it()
    {
        var node = await StopInScanAsync(keepsFor: "1 h");
        var journal = HostParts.Of(node.System).Entities.Journal.Known!.Unchecked[0];

        foreach (var id in Ids)
        {
            await ResidentAt(node, id).Ask(new Relocate($"{id} 4"));
            await journal.DeleteAsync($"residents|{id}", to: id is "bob" ? 2 : 4);
        }

        Assert.True(await HoldsEventsAsync());
        await _scan.ResumeAsync(node.System);

        Assert.Equal("1 2 3 4 | 1 2 3 4 | 1 2 3 4", await NumbersAsync(node));
        await Eventually.TrueAsync("the deleted events are removed", async () => !await HoldsEventsAsync());

        async Task<bool> HoldsEventsAsync() => (await journal.ListHoldersAsync()).Exists(holder => holder.Bytes > 0);
    }

    private async Task<DiaryApp> StopInScanAsync(string keepsFor)
    {
        HasProjection = false;
        Hocon = $"akka.persistence.journal.replicated {{ groups = 1, keep-deleted-events = {keepsFor} }}";
        var node = await Cluster.StartNodeAsync(app =>
        {
            Declare(app);
            _scan.Declare(app);
        });
        for (var number = 1; number <= 3; number++)
        {
            foreach (var id in Ids)
                await ResidentAt(node, id).Ask(new Relocate($"{id} {number}"));
        }

        await _scan.StopAtAsync(node.System, "residents|bob", number: 2);
        return node;
    }

    private async Task<string> NumbersAsync(DiaryApp node)
    {
        var all = await Task.WhenAll(Ids.Select(id => _scan.EventsOfAsync(node.System, $"residents|{id}")));
        var lines = all.Select(events => string.Join(' ', events.Select(each => each.IsErasure ? "erased" : $"{each.Number}")));
        return string.Join(" | ", lines);
    }
}
