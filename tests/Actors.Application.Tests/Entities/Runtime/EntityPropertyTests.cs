using Actors.Replication.Operations;
using Akka.Actor;

namespace Actors.Application.Tests.Durable;

/// <summary>Many kinds of state and handler, on a node with the checks of tests and on one without.</summary>
[Gate]
public sealed class EntityPropertyTests : NotebookTest
{
    private const int Steps = 40;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actors-kinds-");
    private readonly List<Subject> _subjects = [];
    private readonly List<Action<ActorsBuilder>> _classes = [];

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task After_any_requests_and_restarts_the_live_state_equals_the_snapshot_with_its_tail_and_the_full_replay(bool hasChecks)
    {
        Node = hasChecks ? null : DiaryApp.NodeSettings(0, Ports.Free(1), _folder.FullName);
        Add<KindOf<Immutable>>(() => new Immutable());
        Add<KindOf<Mutable>>(() => new Mutable());
        Add<KindOf<Valued>>(() => new Valued());
        Add<KindWithSubtypes>(() => new Even(0));
        Add<KindInField>(() => new Mutable(), loss: "its field _data");
        Add<KindOf<Ignoring>>(() => new Ignoring(), loss: "Ignoring.Sum");
        Add<KindOf<Secretive>>(() => new Secretive(), loss: "Secretive._sum");
        Add<KindOf<Comparing>>(() => new Comparing(), loss: "Comparing.Words");
        Add<KindOf<Stacking>>(() => new Stacking(), loss: "Stacking.Numbers");
        Add<KindOf<Sharing>>(() => new Sharing(), loss: "Sharing.");
        Add<KindOf<Planned>>(() => new Planned(), loss: "Planned.Current");
        Add<KindOf<Tiered>>(() => new Tiered(), loss: "Tiered.Current");
        await StartAllAsync();

        foreach (var seed in _subjects.GroupBy(subject => subject.Seed))
            await Task.WhenAll(seed.Select(UseAsync));

        foreach (var subject in _subjects)
        {
            var start = await Journal.Unchecked[Journal.IndexOf(subject.PersistenceId)].Entities.ReadStartAsync(subject.PersistenceId);
            Assert.True(start.Snapshot is null == subject.Loss is not null, $"{subject} has the snapshot {start.Snapshot}");
            if (subject.Loss is { } loss)
                Assert.Single(App.Log, line => line.Text.Contains("gets no snapshot") && line.Text.Contains(loss));
        }

        await RequireAllAfterRestartAsync();
        Knobs = new Knobs { Version = 2 };
        await RequireAllAfterRestartAsync();
    }

    private void Add<TEntity>(Func<IStateKind> initial, string? loss = null) where TEntity : class
    {
        var name = $"kind{_classes.Count}";
        _classes.Add(app => app.AddEntity<TEntity>(name, shards: 1));
        foreach (var seed in SeedsAttribute.Chosen(3))
            _subjects.Add(new Subject(name, seed, () => App.Get<Entities<TEntity>>()[$"{seed}"], loss) { Model = initial() });
    }

    private Task StartAllAsync() => StartAsync(app => _classes.ForEach(add => add(app)));

    private async Task RequireAllAfterRestartAsync()
    {
        await StartAllAsync();
        await Task.WhenAll(_subjects.Select(subject => subject.RequireModelAsync()));
    }

    private async Task UseAsync(Subject subject)
    {
        var random = new Random(subject.Seed);
        for (var i = 0; i < Steps; i++)
        {
            int[] numbers = [.. Enumerable.Range(0, random.Next(40)).Select(_ => random.Next(100))];
            var ending = random.Next(3) == 0 ? (Ending)random.Next(1, 3) : Ending.Reply;
            var step = new Step(random.Next(5) == 0 ? [] : numbers, (Style)random.Next(3), ending);
            var token = random.Next(3) == 0 ? $"{i}" : null;
            await subject.TakeAsync(step, token);
            if (random.Next(6) == 0)
                App.System.ActorSelection($"/system/sharding/{subject.Name}/*/{subject.Seed}").Tell(PoisonPill.Instance);
            if (token is not null)
                await subject.RepeatAsync(step, token);
            await subject.RequireModelAsync();
        }
    }

    /// <param name="Loss">What the warning names, if no snapshot can keep the state.</param>
    private sealed record Subject(string Name, int Seed, Func<EntityRef> Entity, string? Loss)
    {
        public required IStateKind Model { get; set; }

        public string PersistenceId => $"{Name}|{Seed}";

        public async Task TakeAsync(Step step, string? token)
        {
            await RepeatAsync(step, token);
            if (step.Ending is Ending.Reply)
                Model = step.Numbers.Aggregate(Model, (model, number) => model.With(number));
        }

        public async Task RepeatAsync(Step step, string? token)
        {
            var failure = await Record.ExceptionAsync(() => Entity().Ask(step, token));
            var ending = failure switch
            {
                null => Ending.Reply,
                OperationFailedException => Ending.Refusal,
                _ => Ending.Exception,
            };
            Assert.True(ending == step.Ending, $"{this}: {step} has ended with {failure}");
        }

        public async Task RequireModelAsync() => Assert.Equal($"{this}: {Model.Describe()}", $"{this}: {await Entity().Ask(new Step([]))}");

        public override string ToString() => $"{Model.GetType().Name} as {Name} with SEED={Seed}";
    }
}
