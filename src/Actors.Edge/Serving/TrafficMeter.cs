using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Diagnostics.Metrics;
using Actors.Edge.Control;
using Actors.Edge.Following;
using Actors.Edge.Peers;
using Actors.Edge.Settings;
using Actors.Replication.Operations;
using Microsoft.Extensions.Logging;

namespace Actors.Edge.Serving;

/// <summary>Reports the bytes that this edge has sent to viewers, and learns the sums of all edges in return.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
internal sealed class TrafficMeter(NetworkNode node, Follower follower)
{
    private const int MaxWarnings = 20;

    private readonly SemaphoreSlim _turn = new(1);
    private readonly Queue<TrafficBatch> _open = [];
    private readonly ConcurrentDictionary<string, TrafficAccount> _accounts = [];
    private readonly long _run = node.Time.GetUtcNow().UtcTicks;
    private long _number;
    private Dictionary<string, long> _batched = [];
    private HashSet<string> _unserved = [];

    /// <summary>About the distributions that have passed their alarm.</summary>
    public IReadOnlyList<SiteWarning> Warnings { get; private set; } = [];

    private IEnumerable<(TrafficAccount Account, TrafficAlarm? Alarm)> Accounts =>
        from account in _accounts.Values
        let site = follower.Sites.Find(account.Distribution)
        where site is not null
        select (account.On(DateOnly.FromDateTime(node.Time.GetUtcNow().UtcDateTime)), site.Settings.Alarm);

    /// <exception cref="OperationFailedException">The control group does not answer. The bytes wait for the next report.</exception>
    public async Task ReportAsync()
    {
        await _turn.WaitAsync();
        try
        {
            // While the group is away, new bytes wait in the counters, and not as further batches.
            await SendAsync();
            BatchNewBytes();
            await SendAsync();
            ForgetDeleted();
            Warn();
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>When the edge stops.</summary>
    public async Task ReportLastAsync()
    {
        try
        {
            await ReportAsync();
        }
        catch (OperationFailedException e)
        {
            node.Log.LogInformation("the last bytes to viewers are not counted: {Reason}", e.Message);
        }
    }

    /// <param name="meters">The gauges end with it.</param>
    public void Observe(IMeterFactory meters)
    {
        var meter = meters.Create("Actors");
        meter.CreateObservableGauge(
            "actors.site.sent",
            () => from each in Accounts from period in TrafficAlarm.Periods select Of(each.Account, period, each.Account.In(period)),
            "By", "Bytes that all edges have sent to the viewers of a distribution in this day or month");
        meter.CreateObservableGauge(
            "actors.site.sent.alarm",
            () => from each in Accounts where each.Alarm is not null select Of(each.Account, each.Alarm!.Period, each.Alarm.Bytes),
            "By", "The traffic-alarm of a distribution");

        static Measurement<long> Of(TrafficAccount account, string period, long bytes) =>
            new(bytes, new KeyValuePair<string, object?>("distribution", account.Distribution), new("period", period));
    }

    private async Task SendAsync()
    {
        for (; _open.TryPeek(out var batch); _open.Dequeue())
        {
            foreach (var account in await node.Control.AddTrafficAsync(batch))
                _accounts[account.Distribution] = account;
        }
    }

    private void BatchNewBytes()
    {
        var sent = follower.Sites.Log.Sent.ToDictionary();
        var added = sent.Select(sum => (Id: sum.Key, Bytes: sum.Value - _batched.GetValueOrDefault(sum.Key))).Where(each => each.Bytes > 0);
        foreach (var some in added.OrderBy(each => each.Id, StringComparer.Ordinal).Chunk(TrafficLedger.BatchSize))
            _open.Enqueue(new TrafficBatch(_run, ++_number, some.ToDictionary()));
        _batched = sent;
    }

    /// <summary>Waits for a second report without the distribution, because a new one has its log before it is served.</summary>
    private void ForgetDeleted()
    {
        var sites = follower.Sites;
        var unserved = _batched.Keys.Where(id => sites.Find(id) is null).ToHashSet();
        var deleted = unserved.Intersect(_unserved).ToHashSet();
        _unserved = unserved;
        sites.Log.Forget(deleted);
        foreach (var id in deleted)
        {
            _batched.Remove(id);
            _accounts.TryRemove(id, out _);
        }
    }

    private void Warn()
    {
        SiteWarning[] warnings =
        [
            .. Accounts.Where(each => each.Alarm is { } alarm && each.Account.In(alarm.Period) > alarm.Bytes).Take(MaxWarnings)
                .Select(each => new SiteWarning(
                    each.Account.Distribution, $"the viewers of all edges have got more than traffic-alarm = {each.Alarm}")),
        ];
        foreach (var (id, line) in warnings.Except(Warnings))
            node.Log.LogWarning("distribution {Distribution}: {Warning}", id, line);
        Warnings = warnings;
    }
}
