using Actors.Replication;
using Akka.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Application.Tests.Durable;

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
    public async Task The_short_form_of_OnReturned_gets_the_message_and_the_reason()
    {
        var test = new EntityTest<Notes>(new Sender());

        var outcome = await test.WhenReturnedAsync("books", new SentMessage(typeof(Notebook), "bob", new Script("record b")), "full");

        Assert.Equal([new Jotted("record b: full")], outcome.Events);
    }

    [Fact]
    public async Task Without_an_override_of_OnReturned_a_return_is_refused_with_its_reason()
    {
        var test = new EntityTest<Notes>(new Notebook(new Knobs(), services: null!), "careless");
        var message = new SentMessage(typeof(Notebook), "bob", new Script("record b"));

        var refusal = await Assert.ThrowsAsync<CommandRejectedException>(() => test.WhenReturnedAsync("books", message, "full"));

        Assert.Equal("Notebook does not override OnReturned, and has got: full", refusal.Message);
    }

    [Fact]
    public async Task A_refusal_or_a_direct_change_of_the_state_throws_and_keeps_the_state()
    {
        await Assert.ThrowsAsync<CommandRejectedException>(() => _test.WhenAsync(new Script("record b; reject")));
        await Assert.ThrowsAsync<InvalidOperationException>(() => _test.WhenAsync(new Script("mutate")));

        Assert.Equal(["a"], _test.State.Lines);
    }

    [Fact]
    public Task A_refusal_leaves_an_initial_state_of_the_object_as_it_was() => RequireUndoAsync(new InitialAsProperty());

    [Fact]
    public Task A_refusal_leaves_a_field_of_the_class_as_it_was() => RequireUndoAsync(new FieldOfTheClass());

    [Fact]
    public async Task An_initial_state_that_all_objects_share_fails_when_it_is_changed()
    {
        var test = new EntityTest<Money>(new InitialAsStatic<EntityWithoutHostTests>());

        var failure = await Assert.ThrowsAsync<ConfigurationException>(() => test.WhenAsync(new PayIn(1)));

        Assert.Contains("Initial => new()", failure.Message);
    }

    [Fact]
    public async Task An_Apply_that_makes_a_new_Guid_fails_with_its_member()
    {
        var test = new EntityTest<Money>(new Forgetful());

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => test.WhenAsync(new PayIn(1)));

        Assert.Contains("Money.Stamp has another value after a replay", failure.Message);
    }

    [Fact]
    public async Task An_Apply_may_keep_and_change_the_parts_of_an_event()
    {
        var test = new EntityTest<Notes>(new Adopting()).Given(new Notes(["a"]));

        await test.WhenAsync(new Jotted("b"));
        await Assert.ThrowsAsync<CommandRejectedException>(() => test.WhenAsync(new Jotted("")));
        await test.WhenAsync(new Jotted("c"));

        Assert.Equal(["a", "b", "c"], test.State.Lines);
    }

    [Fact]
    public async Task A_long_history_is_replayed_at_ever_fewer_writes()
    {
        const int Writes = 4_000;
        var knobs = new Knobs();
        var test = new EntityTest<Notes>(new Notebook(knobs, services: null!));

        for (var i = 0; i < Writes; i++)
            await test.WhenAsync(new Script("record a"));

        Assert.InRange(knobs.Applied, 2 * Writes, 260 * Writes);
    }

    private static async Task RequireUndoAsync(Purse purse)
    {
        var test = new EntityTest<Money>(purse).Given(new PaidIn(100));

        await Assert.ThrowsAsync<CommandRejectedException>(() => test.WhenAsync(new PayIn(5, IsRefused: true)));

        Assert.Equal(101L, (await test.WhenAsync(new PayIn(1))).Reply);
    }

    private sealed class Sender : Entity<Notes>, IHandles<Script, Notes>
    {
        protected override Notes Initial => new([]);

        public Notes Handle(Script request) => State;

        protected override void OnReturned(object message, string reason) => Record(new Jotted($"{((Script)message).Steps}: {reason}"));

        protected override Notes Apply(Notes state, object change) => new([.. state.Lines, ((Jotted)change).Text]);
    }

    private sealed class Adopting : Entity<Notes>, IHandles<Jotted>
    {
        protected override Notes Initial => new([]);

        public void Handle(Jotted message)
        {
            Record(message);
            if (message.Text.Length == 0)
                throw new CommandRejectedException("empty");
        }

        protected override Notes Apply(Notes state, object change)
        {
            if (change is Jotted jotted)
                state.Lines.Add(jotted.Text);
            return change as Notes ?? state;
        }
    }
}
