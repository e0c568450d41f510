using System.Diagnostics.CodeAnalysis;
using Actors.Edge.Control;
using Actors.Replication.Operations;

namespace Actors.Edge.Fetching;

/// <summary>The edge may take no more bytes from an origin now.</summary>
internal sealed class BudgetSpentException(string message, TimeSpan retryAfter) : IOException(message)
{
    public TimeSpan RetryAfter => retryAfter;
}

/// <summary>The part of an origin's budget that the control group has given to this edge. It is in memory only, so a restart loses it and cannot spend it twice.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
internal sealed class Portion(string origin, NetworkNode node)
{
    private const long LeastWanted = 16 << 20;

    /// <summary>A portion is valid for this share of the rest of the day, because the control group's time may run faster than the edge's clock.</summary>
    private const double ShareOfDayLeft = 0.8;

    private static readonly TimeSpan Horizon = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(30);      // an idle edge learns so often that its share has shrunk
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly SemaphoreSlim _drawing = new(1);
    private DateOnly _day;
    private TimeSpan _validUntil;
    private TimeSpan _drawnAt;
    private long _left;
    private long _share;
    private long _unreported;
    private double _usual;      // the bytes of about the last ten minutes
    private (TimeSpan Until, string Reason, TimeSpan RetryAfter) _refusal;

    private TimeSpan Now => node.Time.GetElapsedTime(0);

    /// <summary>Takes bytes before the origin sends them. Returns the day for which they count.</summary>
    /// <exception cref="BudgetSpentException">The budget is spent, or this portion is spent and the control group does not answer.</exception>
    public async ValueTask<DateOnly> TakeAsync(long bytes)
    {
        while (true)
        {
            lock (_gate)
            {
                if (Has(bytes))
                {
                    _left -= bytes;
                    return _day;
                }

                if (Now < _refusal.Until)
                    throw new BudgetSpentException(_refusal.Reason, _refusal.RetryAfter);
            }

            await DrawAsync(bytes, () => !Has(bytes) && Now >= _refusal.Until);
        }
    }

    /// <summary>Gives back bytes that the origin has not sent.</summary>
    public void Return(long bytes, DateOnly day)
    {
        lock (_gate)
            _left += day == _day ? bytes : 0;
    }

    public void Received(long bytes) => Interlocked.Add(ref _unreported, bytes);

    /// <summary>Reports the use, gives a surplus back, and draws before the portion runs out or expires.</summary>
    public Task RenewAsync() => DrawAsync(0, () => _unreported > 0 || _left > 2 * _share || Now >= _drawnAt + Quiet || Now >= (_drawnAt + _validUntil) / 2);

    private bool Has(long bytes) => Now < _validUntil && _left >= bytes;

    private async Task DrawAsync(long bytes, Func<bool> isNeeded)
    {
        await _drawing.WaitAsync();
        try
        {
            if (!isNeeded())
                return;
            var (asked, received) = (Now, Interlocked.Exchange(ref _unreported, 0));
            _usual = (_usual * Math.Exp((_drawnAt - asked) / Horizon)) + received;
            _drawnAt = asked;
            var returned = bytes == 0 ? TakeSurplus() : 0;
            var edges = Math.Max(1, node.Edges.All.Count);
            var draw = new Draw(_left, bytes, Math.Max(LeastWanted, (long)_usual), edges, _day, received, returned);
            Add(await DrawOrRefuseAsync(draw), draw, asked);
        }
        finally
        {
            _drawing.Release();
        }
    }

    /// <summary>If the control group does not answer, the surplus is lost. It is never given back twice.</summary>
    private long TakeSurplus()
    {
        lock (_gate)
        {
            var surplus = _left > 2 * _share ? _left - _share : 0;
            _left -= surplus;
            return surplus;
        }
    }

    private async Task<Grant?> DrawOrRefuseAsync(Draw draw)
    {
        try
        {
            return await node.Control.DrawAsync(origin, draw);
        }
        catch (OperationFailedException)
        {
            Received(draw.Received);
            return null;
        }
    }

    private void Add(Grant? grant, Draw draw, TimeSpan asked)
    {
        lock (_gate)
        {
            if (grant is null)
            {
                _refusal = (Now + Pause, "This edge has spent its part of the origin's budget, and the control group does not answer.", Pause);
                return;
            }

            (_left, _day, _validUntil) = ((grant.Day == _day ? _left : 0) + grant.Bytes, grant.Day, asked + (ShareOfDayLeft * grant.DayLeft));
            _share = grant.Share;
            if (grant.Bytes == 0 && _left < draw.Needed && draw.Needed > draw.HeldOn(grant.Day))
                _refusal = (Now + Pause, "The origin has sent its budget for today.", grant.DayLeft);
        }
    }
}
