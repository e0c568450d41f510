namespace Actors.Application.Tests;

/// <summary>In virtual time.</summary>
[Gate]
public sealed class PassivatorTests : IDisposable
{
    private readonly VirtualTimer _time = new();
    private readonly List<(Running Entity, long At)> _passivated = [];
    private readonly Passivator _passivator;
    private int _capacity = int.MaxValue;

    public PassivatorTests()
    {
        _passivator = new Passivator(_time, () => Now, _ => _capacity);
    }

    private TimeSpan Now => _time.GetElapsedTime(0);

    public void Dispose() => _time.Dispose();

    [Fact]
    public void Entities_that_become_idle_together_are_passivated_at_a_steady_pace_and_then_the_timer_rests()
    {
        var entities = Start(20_000, idleTime: TimeSpan.FromMinutes(2));
        _time.Pass(119_000);
        Assert.Empty(_passivated);
        entities[0].LastUse = Now;

        _time.Pass(60_000);

        Assert.Equal(entities[1..], _passivated.Select(each => each.Entity));
        Assert.Equal(Passivator.PerStep, _passivated.CountBy(each => each.At).Max(step => step.Value));
        _time.Pass(120_000);
        Assert.Equal(0, _passivator.Count);
        Assert.Null(_time.Due);
    }

    [Fact]
    public void Short_memory_passivates_the_least_recently_used_entities_that_lose_nothing_by_it()
    {
        var entities = Start(10, idleTime: null);
        entities[1].CanGiveWay = false;
        _time.Pass(1_000);
        entities[0].LastUse = Now;

        _capacity = 7;
        _time.Pass(60_000);

        Assert.Equal(entities[2..5], _passivated.Select(each => each.Entity));
    }

    [Fact]
    public void Passivations_keep_up_with_a_crawler_that_is_quicker_than_their_pace()
    {
        _capacity = 20_000;

        for (var step = 0; step < 600; step++, _time.Pass(50))
            Start(4 * Passivator.PerStep, idleTime: null);

        Assert.InRange(_passivator.Count, _capacity, 2 * _capacity);
    }

    [Fact]
    public void Entities_that_fill_the_memory_within_a_second_are_passivated_as_quickly()
    {
        Start(1, idleTime: null);
        _time.Pass(5_000);
        _capacity = 100;

        for (var step = 0; step < 40; step++, _time.Pass(50))
        {
            Start(25, idleTime: null);
            Assert.InRange(_passivator.Count, 1, 2 * _capacity);
        }
    }

    [Theory]
    [InlineData(49, int.MaxValue)]
    [InlineData(50, 2_000)]
    [InlineData(200, 500)]
    public void The_capacity_follows_the_live_heap(int liveBytes, int capacity) =>
        Assert.Equal(capacity, HeapWatch.CapacityAt(entities: 1_000, liveBytes, maxLiveBytes: 100));

    private List<Running> Start(int count, TimeSpan? idleTime)
    {
        List<Running> entities = [.. Enumerable.Range(0, count).Select(_ => new Running(this) { LastUse = Now, IdleTime = idleTime })];
        entities.ForEach(_passivator.Add);
        return entities;
    }

    private sealed class Running(PassivatorTests test) : IPassivatable
    {
        public TimeSpan LastUse { get; set; }

        public TimeSpan? IdleTime { get; init; }

        public bool CanGiveWay { get; set; } = true;

        public void Passivate() => test._passivated.Add((this, test._time.GetTimestamp()));
    }
}
