using Actors.Hosting.Monitoring;
using Actors.Persistence.Failover;
using Actors.Persistence.Monitoring;
using Actors.Timing;

namespace Actors.Application.Tests;

public sealed class EvictionHistoryTests : IClock
{
    private readonly EvictionHistory _history;

    public EvictionHistoryTests() => _history = new EvictionHistory(this, TimeProvider.System);

    public TimeSpan Elapsed { get; private set; } = TimeSpan.FromSeconds(100);

    public DateTimeOffset UtcNow => DateTimeOffset.UnixEpoch;

    [Fact]
    public void An_eviction_lasts_from_the_last_sign_of_life_until_the_shards_can_start_elsewhere()
    {
        _history.Begin("run", "n1", new EvictionCause(EvictionReason.Silent, Since: TimeSpan.FromSeconds(97)));
        Assert.Equal((3, false), Length());

        Elapsed += TimeSpan.FromSeconds(1.5);
        _history.End("run");
        Elapsed += TimeSpan.FromHours(1);

        Assert.Equal((4.5, true), Length());

        (double, bool) Length() => (_history.Latest().Single().Seconds, _history.Latest().Single().IsOver);
    }

    [Fact]
    public void Each_reason_has_a_word_and_a_count_of_its_own()
    {
        foreach (var reason in Enum.GetValues<EvictionReason>())
            _history.Begin($"{reason}", "n1", new EvictionCause(reason, Elapsed));
        _history.Begin("not watched", "n2", cause: null);

        Assert.Equal(EvictionReasons.All, _history.Latest().Select(eviction => eviction.Reason));
        Assert.All(_history.Counts().Values, count => Assert.Equal(1, count));
    }

    [Fact]
    public void Only_the_latest_evictions_are_kept_and_all_are_counted()
    {
        for (var run = 0; run < 1_000; run++)
            _history.Begin($"{run}", "n1", cause: null);
        _history.End("0");

        Assert.Equal((EvictionHistory.Kept, "999"), (_history.Latest().Count, _history.Latest()[^1].Run));
        Assert.Equal(1_000, _history.Counts()[EvictionReasons.Unknown]);
    }
}
