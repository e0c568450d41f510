using Actors.Flow;

namespace Actors.Application.Tests.Flow;

public sealed class NodeAdmissionTests : IDisposable
{
    /// <summary>With the heap of a container of 512 MiB.</summary>
    private const int MaxWork = 768;

    private const int MaxOpenCalls = 32_768;

    private readonly VirtualTimer _time = new();
    private readonly NodeAdmission _admission;
    private long _work;
    private int _open;
    private long _failed;

    public NodeAdmissionTests() => _admission = new NodeAdmission(heapBytes: 384 << 20, () => _work, _time);

    public void Dispose() => _time.Dispose();

    [Fact]
    public void An_idle_node_has_as_many_open_calls_as_fit_into_an_eighth_of_its_heap() => Assert.Equal(MaxOpenCalls, Flood());

    [Fact]
    public void After_a_long_queue_of_the_thread_pool_the_limit_of_open_calls_doubles_every_two_seconds()
    {
        FillThePoolForAMoment();

        List<int> limits = [];
        for (var step = 0; step < 8; step++)
        {
            _open = 0;
            limits.Add(Flood());
            _time.Pass(2_000);
        }

        Assert.Equal([MaxWork, 1_536, 3_072, 6_144, 12_288, 24_576, MaxOpenCalls, MaxOpenCalls], limits);
    }

    [Fact]
    public void A_queue_that_stays_long_keeps_the_limit_low()
    {
        _work = MaxWork + 1;
        for (var step = 0; step < 5; step++)
        {
            _open = 0;
            Assert.Equal(MaxWork, Flood());
            _time.Pass(2_000);
        }
    }

    [Fact]
    public void Long_polls_keep_other_calls_out_for_only_two_seconds_after_a_flood()
    {
        _open = 10_000;
        FillThePoolForAMoment();
        Assert.Equal(0, Flood());

        _time.Pass(2_000);

        Assert.Equal(2 * MaxWork, Flood());
    }

    [Fact]
    public void The_callers_of_many_refused_calls_are_no_flood_but_other_work_beside_them_is()
    {
        _open = 5_000;
        _failed = 5_000;
        _work = 5_000 + MaxWork;
        Assert.Equal(100, Flood(calls: 100));

        _work++;

        Assert.InRange(Flood(), 0, 16);
    }

    [Fact]
    public void Earlier_failures_hide_no_flood()
    {
        _failed = 1_000_000;
        Flood(calls: 100);

        _work = MaxWork + 1;

        Assert.Equal(MaxWork - 100, Flood());
    }

    private void FillThePoolForAMoment()
    {
        _work = MaxWork + 1;
        for (var call = 0; call < 16; call++)
            _admission.Admits(_open, _failed);
        _work = 0;
    }

    /// <returns>The number of admitted calls. They stay open.</returns>
    private int Flood(int calls = 50_000)
    {
        var before = _open;
        for (var call = 0; call < calls; call++)
            _open += _admission.Admits(_open, _failed) ? 1 : 0;
        return _open - before;
    }
}
