using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Application.Tests.Durable;

/// <summary>Steps such as <c>record a; send bob record b, reject</c>. Commas divide the steps of an inner script.</summary>
[Name("script")] internal sealed record Script(string Steps = "") : IRequest<Notes>;
[Name("noted")] internal sealed record Jotted(string Text);
[Name("notes")] internal sealed record Notes(List<string> Lines);
[Name("errand")] internal sealed record Errand(string Result);
[Name("late-news")] internal sealed record LateNews(string Text);

/// <summary>Lets a test change and watch the notebooks of one host.</summary>
internal sealed class Knobs
{
    private int _applied;

    public int Version { get; init; } = 1;

    public TimeSpan HandlerTimeout { get; init; } = DiaryApp.Patience;

    public bool Converts { get; init; }

    public bool IsAway { get; set; }

    public bool IsSlow { get; init; }

    public CallerContext? EffectContext { get; set; }

    public int Applied => _applied;

    public ConcurrentQueue<object> Seen { get; } = [];

    public TaskCompletionSource Go { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [TrustedCode]
    public void CountApply() => Interlocked.Increment(ref _applied);
}

/// <summary>An entity with a mutable state, which does what its scripts say.</summary>
[PersistenceId("book-{id}")]
internal class Notebook(Knobs knobs, IServiceProvider services) : Entity<Notes, Errand>, IHandlesAsync<Script, Notes>
{
    protected override Notes Initial => new([]);

    protected override int Version => knobs.Version;

    protected override TimeSpan HandlerTimeout => knobs.HandlerTimeout;

    public async Task<Notes> HandleAsync(Script request)
    {
        foreach (var step in request.Steps.Split("; ", StringSplitOptions.RemoveEmptyEntries))
            await RunAsync(step.Split(' ', 3));
        return State;
    }

    protected override Notes Apply(Notes state, object change)
    {
        knobs.CountApply();
        state.Lines.Add(((Jotted)change).Text);
        return state.Lines[^1] == "poison" ? throw new FormatException("poison") : state;
    }

    protected override Notes ConvertSnapshot(object? snapshot, int version) => knobs.Converts
        ? new([$"version {version}", .. (snapshot as Notes)?.Lines ?? [$"{snapshot}"]])
        : base.ConvertSnapshot(snapshot, version);

    protected override void OnReturned(ReturnedMessage message)
    {
        if (Id == "careless")
            base.OnReturned(message);
        Record(new Jotted($"{message.Target} {message.ShardKey}: {message.Reason}: {message.Read<Script>().Steps}"));
    }

    private static Script Inner(string steps) => new(steps.Replace(", ", "; "));

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    /// <summary>Returns the time that it has really taken.</summary>
    private static async Task<TimeSpan> TakeTimeAsync(int milliseconds)
    {
        var clock = Stopwatch.StartNew();
        await Task.Delay(milliseconds);
        return clock.Elapsed;
    }

    private async Task RunAsync(string[] step)
    {
        switch (step)
        {
            case ["record", var text]: Record(new Jotted(text)); break;
            case ["tag", var text]: Record(new Tagged(new Jotted(text), ["tagged"])); break;
            case ["erase"]: Erase(); break;
            case ["refuse", var reason]: Refuse(reason); break;
            case ["who", var text]: Record(new Jotted($"{text}:{Context["user"]}")); break;
            case ["as", var user, var steps]:
                using (CallerContext.Of("user", user).Enter())
                    await HandleAsync(Inner(steps));
                break;
            case ["service"]: knobs.Seen.Enqueue(HandlerServices.GetRequiredService<MemoryStream>()); break;
            case ["token"]: knobs.Seen.Enqueue(HandlerCancellation); break;
            case ["later", var name, var steps]: Schedule(name, TimeSpan.FromDays(1), Inner(steps)); break;
            case ["unnamed"]: Record(new Unnamed("")); break;
            case ["swallow"]: Assert.Throws<FormatException>(() => Record(new Jotted("poison"))); break;
            case ["mutate"]: State.Lines.Add("mutated"); break;
            case ["reject"]: throw new CommandRejectedException("no");
            case ["reject-if-empty"] when State.Lines.Count == 0: throw new CommandRejectedException("empty");
            case ["throw"]: throw new FormatException("broken");
            case ["away"] when knobs.IsAway: throw new OperationFailedException(Outcome.Unavailable, "away");
            case ["send", var id, var steps]: Send<Notebook>(id, Inner(steps)); break;
            case ["archive", var id, var steps]: Send<Archive>(id, Inner(steps)); break;
            case ["look-up"]: await services.GetRequiredService<Entities<Archive>>()["shelf"].Ask(new Script("")); break;
            case ["ask", var id, var steps]: await services.GetRequiredService<Entities<Notebook>>()[id].Ask(Inner(steps)); break;
            case ["soon", var name, var steps]: Schedule(name, TimeSpan.Zero, Inner(steps)); break;
            case ["in", var time, var steps]: Schedule("timer", TimeSpan.FromMilliseconds(Number(time)), Inner(steps)); break;
            case ["news", var text]: Schedule("news", TimeSpan.FromSeconds(1), new LateNews(text)); break;
            case ["cancel", var name]: Cancel(name); break;
            case ["emit", var key, var steps]: Emit(new Errand(steps), key); break;
            case ["see", var text]: knobs.Seen.Enqueue(text); break;
            case ["dawdle"] when knobs.IsSlow: await Task.Delay(100); break;
            case ["wait"]: await knobs.Go.Task; break;
            case ["doze"]: await HandleAsync(new Script("see sleeper; wait")); break;
            case ["take", var time]: knobs.Seen.Enqueue(await TakeTimeAsync(Number(time))); break;
            case ["leak"]: knobs.Seen.Enqueue(LeakAsync()); break;
            case ["times", var count, var steps]:
                for (var i = 0; i < Number(count); i++)
                    await HandleAsync(Inner(steps.Replace("#", $"{i}")));
                break;
        }
    }

    private async Task LeakAsync()
    {
        await knobs.Go.Task;
        Record(new Jotted("leaked"));
    }
}

/// <summary>A second type, with the default persistence id.</summary>
internal sealed class Archive(Knobs knobs, IServiceProvider services) : Notebook(knobs, services);

/// <summary>The next release of the notebook.</summary>
[PersistenceId("book-{id}")]
internal sealed class NewerNotebook(Knobs knobs, IServiceProvider services) : Notebook(knobs, services), IHandles<LateNews>
{
    public void Handle(LateNews message) => Record(new Jotted(message.Text));
}

/// <summary>The release before the notebook.</summary>
internal sealed class OrdinaryNotebook : ReceivePersistentActor
{
    private List<string> _lines = [];
    private IActorRef _caller = ActorRefs.Nobody;

    public OrdinaryNotebook(string id)
    {
        PersistenceId = $"book-{id}";
        Recover<Jotted>(noted => _lines.Add(noted.Text));
        Recover<SnapshotOffer>(offer => _lines = [.. ((string)offer.Snapshot).Split('+')]);
        Command<SaveSnapshotSuccess>(_ => DeleteMessages(LastSequenceNr));
        Command<DeleteMessagesSuccess>(_ => _caller.Tell(new Notes([.. _lines])));
        Command<Script>(script => script.Steps == "compact", _ =>
        {
            _caller = Sender;
            SaveSnapshot(string.Join('+', _lines));
        });
        Command<Script>(script => script.Steps == "forget", _ =>
        {
            _caller = Sender;
            DeleteMessages(LastSequenceNr);
        });
        Command<Script>(script =>
        {
            PersistAll(script.Steps.Split(' ').Skip(1).Select(text => new Jotted(text)), noted => _lines.Add(noted.Text));
            DeferAsync(0, _ => Sender.Tell(new Notes([.. _lines])));
        });
    }

    public override string PersistenceId { get; }
}

/// <summary>Fails the first attempt of each effect.</summary>
internal sealed class Errands(Knobs knobs) : IEffectHandler<Errand, Script>
{
    public Task<Script?> HandleAsync(Effect<Errand> effect, CancellationToken cancellation)
    {
        knobs.Seen.Enqueue(effect);
        knobs.EffectContext = CallerContext.Current;
        return effect.Attempt == 1 ? throw new IOException("down") : Task.FromResult<Script?>(new Script(effect.Value.Result));
    }
}
