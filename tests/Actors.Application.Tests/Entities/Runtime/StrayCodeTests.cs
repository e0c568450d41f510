using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Application.Tests.Durable;

/// <summary>Code that a handler does not await, and that the start has let pass, ends no process and loses nothing in silence.</summary>
[Gate]
public sealed class StrayCodeTests : NotebookTest
{
    [Fact]
    public async Task A_request_waits_for_the_async_lambdas_of_ForEach_and_fails_with_them()
    {
        await StartAsync<Hasty>();

        await RunAsync("for-each a b");
        var refusal = await Assert.ThrowsAsync<OperationFailedException>(() => RunAsync("for-each c reject"));

        Assert.Equal("no", refusal.Message);
        Assert.Equal(["a", "b"], (await RunAsync()).Order());
    }

    [Theory]
    [InlineData("forget a", "Record was called after its handler of Script had ended")]
    [InlineData("other-thread a", "Record was called after its handler of Script had ended")]
    [InlineData("other-thread reject", "its handler of Script has left code behind that has thrown")]
    public async Task Late_code_is_logged_with_its_entity_and_the_process_lives(string steps, string line)
    {
        await StartAsync<Hasty>();
        await RunAsync(steps);

        Knobs.Go.SetResult();

        await App.LogsAsync($"Hasty 'ann': {line}");
        Assert.Contains(App.Log, logged => logged.Text.Contains("Hasty.Note", StringComparison.Ordinal));
        Assert.Empty(await RunAsync());
    }

    [Theory]
    [InlineData("timer")]
    [InlineData("cancellation")]
    public async Task The_exception_of_a_callback_is_logged_with_its_class_and_the_process_lives(string steps)
    {
        await StartAsync<Hasty>();

        await RunAsync(steps);

        await App.LogsAsync("has left code behind that has thrown");
        Assert.Contains(App.Log, logged => logged.Text.Contains("Hasty", StringComparison.Ordinal));
        Assert.Empty(await RunAsync());
    }

    private sealed class Hasty(Knobs knobs) : Entity<Notes>, IHandles<Script, Notes>
    {
        protected override Notes Initial => new([]);

        [TrustedCode]
        public Notes Handle(Script request)
        {
            var go = knobs.Go.Task;
            var pause = Task.Delay(20);
            switch (request.Steps.Split(' '))
            {
                case ["for-each", .. var texts]:
                    Array.ForEach(texts, async text => await NoteAfterAsync(pause, text));
                    break;
                case ["timer"]:
                    knobs.Seen.Enqueue(new Timer(_ => throw new FormatException("late"), state: null, dueTime: 1, Timeout.Infinite));
                    break;
                case ["cancellation"]:
                    var source = new CancellationTokenSource();
                    knobs.Seen.Enqueue(source);
                    source.Token.Register(() => throw new FormatException("late"));
                    source.CancelAfter(1);
                    break;
                case ["forget", var text]:
                    _ = NoteAfterAsync(go, text);
                    break;
                case ["other-thread", .. var texts]:
                    _ = Task.Run(() => Array.ForEach(texts, async text => await NoteAfterAsync(go, text)));
                    break;
            }

            return new([.. State.Lines]);
        }

        protected override Notes Apply(Notes state, object change) => new([.. state.Lines, ((Jotted)change).Text]);

        private async Task NoteAfterAsync(Task wait, string text)
        {
            await wait;
            Record(text is "reject" ? throw new CommandRejectedException("no") : new Jotted(text));
        }
    }
}
