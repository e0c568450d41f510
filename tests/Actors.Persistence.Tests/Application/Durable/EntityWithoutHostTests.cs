using Actors.Durable;
using Actors.Replication;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Persistence.Tests.Application.Durable;

public sealed class EntityWithoutHostTests
{
    private readonly EntityTest<Notes> _test = new EntityTest<Notes>(new Notebook(new Knobs(), services: null!)).Given(new Jotted("a"));

    [Fact]
    public async Task A_request_gives_its_events_messages_timers_effects_and_reply()
    {
        var outcome = await _test.WhenAsync(new Script("record b; send bob reject; in 5 throw; soon x wait; cancel x; emit key done"));

        Assert.Equal([new Jotted("b")], outcome.Events);
        Assert.Equal([new SentMessage(typeof(Notebook), "bob", new Script("reject"))], outcome.Messages);
        Assert.Equal([new ScheduledTimer("timer", _test.WallTime.AddMilliseconds(5), new Script("throw"))], outcome.Timers);
        Assert.Equal(["x"], outcome.CancelledTimers);
        Assert.Equal([new Errand("done")], outcome.Effects);
        Assert.Equal(["a", "b"], Assert.IsType<Notes>(outcome.Reply).Lines);
        Assert.Equal([new Jotted("books bob: no: reject")], (await _test.WhenReturnedAsync("books", outcome.Messages[0], "no")).Events);
    }

    [Fact]
    public async Task A_refusal_or_a_direct_change_of_the_state_throws_and_keeps_the_state()
    {
        await Assert.ThrowsAsync<CommandRejectedException>(() => _test.WhenAsync(new Script("record b; reject")));
        await Assert.ThrowsAsync<InvalidOperationException>(() => _test.WhenAsync(new Script("mutate")));

        Assert.Equal(["a"], _test.State.Lines);
    }

    [Fact]
    public void The_shape_of_a_state_follows_its_members_and_not_its_name()
    {
        Assert.Equal(new StateType(typeof(List<Jotted>)).Shape, new StateType(typeof(List<LateNews>)).Shape);
        Assert.NotEqual(new StateType(typeof(List<Jotted>)).Shape, new StateType(typeof(List<Errand>)).Shape);
    }
}
