using Actors.Flow;

namespace Actors.Application.Tests.Flow;

/// <summary>A queue that serves a call in 10 ms, in virtual time.</summary>
[Gate]
public sealed class BacklogTests : IDisposable
{
    private readonly VirtualTimer _time = new();
    private readonly Queue<ModelCall> _queue = [];
    private readonly List<TimeSpan> _waits = [];
    private Backlog _backlog = new(maxBytes: 16 << 20);
    private int _refused;

    private TimeSpan Now => _time.GetElapsedTime(0);

    public void Dispose() => _time.Dispose();

    [Fact]
    public void A_burst_may_take_its_whole_timeout()
    {
        Offer(800);
        Run(seconds: 9, offersPerStep: 1);

        Assert.Equal((900, 0), (_waits.Count, _refused));
    }

    [Theory]
    [InlineData(1_000)]
    [InlineData(5_000)]
    public void A_pause_as_in_a_failover_refuses_nothing(int milliseconds)
    {
        Offer(50);
        Run(seconds: 3, offersPerStep: 1);
        for (var passed = 0; passed < milliseconds; passed += 10)
        {
            Offer(1);
            _time.Pass(10);
        }

        Run(seconds: 5, offersPerStep: 1);

        Assert.Equal(0, _refused);
    }

    [Fact]
    public void A_slow_start_refuses_nothing()
    {
        Offer(400);
        for (var slowCall = 0; slowCall < 40; slowCall++, _time.Pass(100))
        {
            Offer(1);
            ServeOne();
        }

        Run(seconds: 5, offersPerStep: 1);

        Assert.Equal(0, _refused);
    }

    [Fact]
    public void An_overload_keeps_the_rate_and_short_waits_and_ends_with_its_cause()
    {
        Run(seconds: 7, offersPerStep: 10);
        _waits.Clear();
        Run(seconds: 30, offersPerStep: 10);

        Assert.Equal(3_000, _waits.Count);
        Assert.InRange(_waits.Max().TotalSeconds, 0, 0.6);
        Run(seconds: 3, offersPerStep: 0);
        _refused = 0;
        Offer(900);
        Run(seconds: 9, offersPerStep: 0);
        Assert.Equal(0, _refused);
    }

    [Fact]
    public void An_overload_ends_when_the_queue_is_quick_again_although_calls_keep_coming()
    {
        for (var slowCall = 0; slowCall < 6; slowCall++, _time.Pass(1_500))
        {
            Offer(100);
            ServeOne();
        }

        Assert.NotEqual(0, _refused);
        Run(seconds: 1, offersPerStep: 1);
        _refused = 0;
        Offer(50);
        Assert.Equal(0, _refused);
    }

    [Fact]
    public void An_impatient_caller_is_refused_and_patient_ones_keep_their_places()
    {
        Offer(900);
        Run(seconds: 3, offersPerStep: 0);

        Assert.False(_backlog.TryAdd(new ModelCall(_time, 0, seconds: 1), bytes: 100, Now));

        Offer(1);
        Run(seconds: 7, offersPerStep: 0);
        Assert.Equal((901, 0), (_waits.Count, _refused));
    }

    [Fact]
    public void A_queue_that_stays_full_is_kept_short_although_its_calls_would_be_answered_in_time()
    {
        _backlog = new Backlog(maxBytes: 600 * (100 + Backlog.Overhead));
        Run(seconds: 7, offersPerStep: 10);
        _waits.Clear();

        Run(seconds: 10, offersPerStep: 10);

        Assert.InRange(_waits.Max().TotalSeconds, 0, 0.6);
    }

    [Fact]
    public void The_waiting_bytes_are_bounded()
    {
        var admitted = Enumerable.Range(0, 1_000).Count(_ => _backlog.TryAdd(new ModelCall(_time, 0), (1 << 20) - Backlog.Overhead, Now));

        Assert.Equal(16, admitted);
    }

    private void Offer(int count)
    {
        foreach (var call in Enumerable.Range(0, count).Select(number => new ModelCall(_time, number)))
        {
            if (_backlog.TryAdd(call, bytes: 100, Now))
                _queue.Enqueue(call);
            else
                _refused++;
        }
    }

    private void Run(int seconds, int offersPerStep)
    {
        for (var step = 0; step < 100 * seconds; step++)
        {
            Offer(offersPerStep);
            ServeOne();
            _time.Pass(10);
        }
    }

    private void ServeOne()
    {
        for (; _queue.TryDequeue(out var call); _refused++)
        {
            if (!_backlog.TryTake(call, bytes: 100, Now))
                continue;
            _waits.Add(call.Age);
            return;
        }
    }
}
