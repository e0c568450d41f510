using System.Diagnostics;
using Actors.Membership;
using Actors.Replication;
using Xunit.Abstractions;

namespace Actors.Application.Tests.Durable;

public sealed class EntityScaleTests(ITestOutputHelper output) : NotebookTest
{
    private const int Count = 100_000;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actors-entities-");

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [LongFact]
    public async Task The_timers_of_100_000_stopped_entities_are_due_together_and_each_fires_once()
    {
        await StartCountersAsync();
        var due = DateTimeOffset.UtcNow.AddSeconds(75);
        var callers = new ParallelOptions { MaxDegreeOfParallelism = 250 };
        await Parallel.ForAsync(0, Count, callers, async (id, stop) => await Book($"{id}").Ask(new Ring(due), stop));
        await StartCountersAsync();
        output.WriteLine($"ready {(due - DateTimeOffset.UtcNow).TotalSeconds:F0} s before they are due");

        var slowest = TimeSpan.Zero;
        await Eventually.TrueAsync("all have fired", async () =>
        {
            var time = Stopwatch.StartNew();
            await Book("other").Ask(new Raise(0), token: $"{Guid.NewGuid()}");
            slowest = DateTimeOffset.UtcNow > due && time.Elapsed > slowest ? time.Elapsed : slowest;
            return await EventsAsync() >= Count;
        });

        output.WriteLine($"fired within {(DateTimeOffset.UtcNow - due).TotalSeconds:F1} s; the slowest other write took {slowest}");
        Assert.Empty(await BacklogAsync(BacklogList.Messages));
        Assert.Empty(await BacklogAsync(BacklogList.Timers));
        Assert.Equal(Count, await EventsAsync());

        async Task<long> EventsAsync() => (await Journal.Unchecked[0].ReadAllAsync("", 0, 0)).Last;
    }

    [LongFact]
    public async Task An_entity_with_100_000_events_starts_from_its_snapshot_or_replays_them_all()
    {
        await StartCountersAsync();
        for (var events = 0; events < Count; events += 100)
            await Book().Ask(new Raise(100));

        foreach (var (version, replayed) in ((int, int)[])[(1, 0), (2, Count), (2, 0)])
        {
            Knobs = new Knobs { Version = version };
            await StartCountersAsync();
            await Book("other").Ask(new Raise(0));
            var time = Stopwatch.StartNew();
            Assert.Equal(Count, await Book().Ask(new Raise(0), token: $"{Guid.NewGuid()}"));
            output.WriteLine($"a start with {Knobs.Applied} events takes {time.ElapsedMilliseconds} ms");
            Assert.Equal(replayed, Knobs.Applied);
        }
    }

    private Task StartCountersAsync()
    {
        Node ??= DiaryApp.NodeSettings(0, Ports.Free(1), _folder.FullName);
        return StartAsync<Counter>();
    }

    [Name("ring")] private sealed record Ring(DateTimeOffset Time) : IRequest<long>;

    [Name("raise")] private sealed record Raise(int Events) : IRequest<long>;

    private sealed class Counter(Knobs knobs) : Entity<long>, IHandles<Ring, long>, IHandles<Raise, long>
    {
        protected override int Version => knobs.Version;

        public long Handle(Ring request)
        {
            Schedule("ring", request.Time, new Raise(1));
            return State;
        }

        public long Handle(Raise request)
        {
            for (var i = 0; i < request.Events; i++)
                Record(new Jotted("raised"));
            return State;
        }

        protected override long Apply(long state, object change)
        {
            knobs.CountApply();
            return state + 1;
        }
    }
}
