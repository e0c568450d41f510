using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Persistence;

/// <summary>The times of a lease.</summary>
/// <param name="Length">How long the lease is valid, from before its last renewal was sent.</param>
/// <param name="RenewEvery">The time between two renewals.</param>
/// <param name="Operation">How long the group may take to answer.</param>
/// <param name="MaxClockDrift">How much faster the clock of one node may run than another's, as a share.</param>
internal sealed record LeaseTimes(TimeSpan Length, TimeSpan RenewEvery, TimeSpan Operation, double MaxClockDrift)
{
    /// <summary>A lease without a renewal for this time on the clock of another node has ended on the clock of its holder.</summary>
    public TimeSpan Silence => Length * (1 + MaxClockDrift);

    /// <summary>A holder without a renewal reports the loss before the lease ends, because a singleton or shard needs a moment to stop.</summary>
    public TimeSpan GiveUpAfter => Length - (RenewEvery / 2);
}

/// <summary>Takes, renews and releases one lease. No two holders believe at the same time that they have it.</summary>
/// <remarks>
/// The holder counts from before it sent a renewal. A challenger counts from after it saw that renewal, and takes the lease only if no other renewal has come. So the holder's time is over before the lease
/// changes hands, whatever the wall clocks say. The challenger waits for the holder's time, because its own settings may be shorter.
/// </remarks>
internal sealed class LeaseHolder(
    IReplicatedGroup group, string name, string owner, UInt128 holder, LeaseTimes times, TimeProvider time, Jobs jobs)
{
    /// <summary>Until the group has stored the holder's time, only frequent renewals keep a challenger with a shorter time away.</summary>
    private static readonly TimeSpan EarlyRenewal = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private Task<bool>? _taking;
    private (long Token, long From)? _held;     // from when the lease counts, as a timestamp
    private Action<Exception?>? _lost;
    private volatile bool _isWanted;            // false after a release, which also ends an attempt to take the lease

    /// <summary>The fencing token: it grows each time that the lease is taken. 0 while the lease is not held.</summary>
    public long Token => Held is { } held && time.GetElapsedTime(held.From) < times.Length ? held.Token : 0;

    private (long Token, long From)? Held
    {
        get
        {
            lock (_lock)
                return _held;
        }
    }

    /// <summary>Takes the lease. Returns false when its owner has renewed it meanwhile. This may take as long as the lease, because only silence shows that the owner is gone.</summary>
    /// <param name="lost">Called when the lease is lost without a release.</param>
    /// <exception cref="OperationFailedException">The group did not answer.</exception>
    public Task<bool> AcquireAsync(Action<Exception?>? lost)
    {
        lock (_lock)
        {
            (_lost, _isWanted) = (lost, true);
            if (Token > 0)
                return Task.FromResult(true);
            return _taking is { IsCompleted: false } ? _taking : _taking = TakeAsync();
        }
    }

    /// <summary>Gives the lease back, so that another owner can take it at once.</summary>
    /// <exception cref="OperationFailedException">The group did not answer. The lease then ends by itself.</exception>
    public async Task<bool> ReleaseAsync()
    {
        (long Token, long From)? held;
        lock (_lock)
            (held, _held, _isWanted) = (_held, null, false);
        if (held is { Token: var token })
            await SubmitAsync(LeaseCommand.Release, token, renewal: 0, times.Operation).ConfigureAwait(false);
        return true;
    }

    private async Task<bool> TakeAsync()
    {
        (long Renewal, long At)? seen = null;
        while (true)
        {
            var reply = await Requests.UntilAnsweredAsync(
                group, left => group.TryQueryAsync(LeaseMachine.Query(name), ReadMode.Barrier, left), time, times.Operation, isHarmlessTwice: true).ConfigureAwait(false);
            var present = reply.Payload.IsEmpty ? null : LeaseRecord.Read(reply.Payload);
            if (!_isWanted)
                return false;
            if (present is null || present.Holder == holder || (seen is { } last && last.Renewal == present.Renewal && time.GetElapsedTime(last.At) >= SilenceOf(present)))
                return await TakeAsync(present?.Renewal ?? 0).ConfigureAwait(false);
            if (seen is { } earlier && earlier.Renewal != present.Renewal)
                return false;       // the owner lives
            seen ??= (present.Renewal, time.GetTimestamp());
            await Task.Delay(times.RenewEvery / 2, time).ConfigureAwait(false);
        }
    }

    private TimeSpan SilenceOf(LeaseRecord present) => present.Silence > TimeSpan.Zero ? present.Silence : times.Silence;

    private TimeSpan PauseAfter(LeaseRecord stored) =>
        stored.Silence > TimeSpan.Zero || times.RenewEvery < EarlyRenewal ? times.RenewEvery : EarlyRenewal;

    private async Task<bool> TakeAsync(long renewal)
    {
        var from = time.GetTimestamp();
        var present = await SubmitAsync(LeaseCommand.Take, token: 0, renewal, times.Operation).ConfigureAwait(false);
        if (present?.Holder != holder)
            return false;
        bool isWanted;
        lock (_lock)
            _held = (isWanted = _isWanted) ? (present.Token, from) : null;
        if (isWanted)
            jobs.Start($"renew the lease {name}", stop => RenewAsync(present, stop));
        else
            await SubmitAsync(LeaseCommand.Release, present.Token, renewal: 0, times.Operation).ConfigureAwait(false);
        return isWanted;
    }

    /// <summary>Renews the lease until it is released or lost.</summary>
    private async Task RenewAsync(LeaseRecord stored, CancellationToken stop)
    {
        var token = stored.Token;
        while (true)
        {
            await Task.Delay(PauseAfter(stored), time, stop).ConfigureAwait(false);
            if (Held is not { } held || held.Token != token)
                return;
            var (from, left) = (time.GetTimestamp(), times.GiveUpAfter - time.GetElapsedTime(held.From));
            LeaseRecord? present = null;
            Exception? cause = null;
            try
            {
                present = left > TimeSpan.Zero ? await SubmitAsync(LeaseCommand.Renew, token, renewal: 0, left).ConfigureAwait(false) : null;
            }
            catch (Exception e)
            {
                cause = e;
            }

            if (!Renewed(token, present?.Token == token ? from : null, cause))
                return;
            stored = present!;
        }
    }

    /// <summary>Notes a renewal, or that it failed. Returns false when the lease is no longer held.</summary>
    private bool Renewed(long token, long? from, Exception? cause)
    {
        Action<Exception?>? lost;
        lock (_lock)
        {
            if (_held is not { } held || held.Token != token)
                return false;
            if (from is { } start)
            {
                _held = (token, start);
                return true;
            }

            (_held, lost) = (null, _lost);
        }

        lost?.Invoke(cause);
        return false;
    }

    private async Task<LeaseRecord?> SubmitAsync(LeaseCommand kind, long token, long renewal, TimeSpan patience)
    {
        var command = LeaseMachine.Command(kind, name, new LeaseRecord(owner, holder, token, renewal, times.Silence));
        var reply = await Requests.UntilAnsweredAsync(group, left => group.TrySubmitAsync(command, timeout: left), time, patience, isHarmlessTwice: true).ConfigureAwait(false);
        return reply.Payload.IsEmpty ? null : LeaseRecord.Read(reply.Payload);
    }
}
