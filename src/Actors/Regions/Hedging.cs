namespace Actors.Regions;

/// <summary>Decides when a late request is sent to a second server too: after 95 % of such requests are answered, and for at most 5 % of them.</summary>
internal sealed class Hedging
{
    private const int OneIn = 20;

    private readonly TimeSpan[] _latencies = new TimeSpan[5 * OneIn];
    private long _answers;
    private int _credit;

    /// <summary>A request is late after this time. Null until enough requests were answered.</summary>
    public TimeSpan? Delay { get; private set; }

    public void Answered(TimeSpan latency)
    {
        _latencies[_answers++ % _latencies.Length] = latency;
        _credit = Math.Min(_credit + 1, _latencies.Length);
        if (_answers % OneIn == 0)
            Delay = _latencies.OrderDescending().ElementAt((int)Math.Min(_answers, _latencies.Length) / OneIn);
    }

    /// <summary>True when a late request may be sent again now.</summary>
    public bool TryHedge()
    {
        if (_credit < OneIn)
            return false;
        _credit -= OneIn;
        return true;
    }
}
