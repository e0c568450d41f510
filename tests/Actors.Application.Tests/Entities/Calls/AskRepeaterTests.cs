namespace Actors.Application.Tests;

/// <summary>The times of the repetitions, in virtual milliseconds.</summary>
public sealed class AskRepeaterTests : IDisposable
{
    private readonly VirtualTimer _time = new();
    private readonly TaskCompletionSource _reply = new();
    private readonly List<long> _sent = [];
    private readonly AskRepeater _repeater;
    private bool _isRemoved;

    public AskRepeaterTests() => _repeater = new AskRepeater(_time, () => Interlocked.Exchange(ref _isRemoved, false));

    public void Dispose() => _time.Dispose();

    [Fact]
    public void An_answered_request_is_not_repeated_and_leaves_no_timer()
    {
        Ask();
        _time.Pass(900);
        _reply.SetResult();
        _isRemoved = true;
        _time.Pass(100);

        Assert.Empty(_sent);
        Assert.Null(_time.Due);
    }

    [Fact]
    public void A_silence_brings_repetitions_with_backoff_for_one_minute()
    {
        Ask();
        _time.Pass(600_000);

        Assert.Equal([1000, 3000, 7000, 11_000], _sent.Take(4));
        Assert.Equal(59_000, _sent[^1]);
    }

    [Fact, Gate]
    public void An_overloaded_cluster_gets_a_tenth_more_messages()
    {
        for (var second = 0; second < 30; second++)
        {
            Ask(1000);
            _time.Pass(1000);
        }

        Assert.InRange(_sent.Count, 3000, 3000 + 200 + 30);
    }

    [Fact]
    public void A_removal_repeats_each_request_three_times_although_the_budget_is_empty()
    {
        Ask(1000);
        _time.Pass(5000);
        _sent.Clear();
        _isRemoved = true;
        _time.Pass(3000);

        Assert.Equal([5100, 5550, 7050], _sent.Distinct());
        Assert.Equal(3000, _sent.Count);
    }

    [Theory]
    [InlineData(100, 450)]
    [InlineData(600, 1000)]
    public void A_new_request_is_repeated_early_only_just_after_a_removal(int start, int wait)
    {
        _repeater.Add(Task.CompletedTask, () => { });
        _isRemoved = true;
        _time.Pass(start);
        Ask();
        _time.Pass(1000);

        Assert.Equal([start + wait], _sent);
    }

    private void Ask(int requests = 1)
    {
        for (var i = 0; i < requests; i++)
            _repeater.Add(_reply.Task, () => _sent.Add(_time.GetTimestamp()));
    }
}
