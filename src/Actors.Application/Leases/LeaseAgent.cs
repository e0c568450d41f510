using System.Collections.Concurrent;
using Actors.Persistence;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Wire;

namespace Actors.Hosting;

/// <summary>Takes, renews and releases leases for other programs. Each request may come to the agent of any node.</summary>
/// <remarks>
/// A holder counts from before it sent its request. The agent counts from after it first saw the resulting record, and takes the lease
/// away only while that record is the last one. All methods throw <see cref="OperationFailedException"/> when the group does not answer.
/// </remarks>
internal sealed class LeaseAgent(TimeProvider time)
{
    /// <summary>The clock of a node may run 1 % faster than that of a holder.</summary>
    private const double Drift = 1.01;

    private const int MaxSeen = 100_000;

    /// <summary>The wait when the group has not stored the holder's time. It is far above the default of Akka's leases.</summary>
    private static readonly TimeSpan UnknownSilence = TimeSpan.FromMinutes(5);

    private readonly ConcurrentDictionary<(string Group, string Name), (LeaseRecord Record, long At)> _seen = [];

    /// <summary>The lease; null when it is free.</summary>
    public async Task<SeenLease?> ReadAsync(IReplicatedGroup group, string name) =>
        See(group, name, await group.TryQueryAsync(LeaseMachine.Query(name), ReadMode.Barrier).ConfigureAwait(false));

    /// <summary>Returns the lease of <paramref name="holder"/>, or that of another holder that may still have time left.</summary>
    public async Task<SeenLease> AcquireAsync(IReplicatedGroup group, string name, string owner, UInt128 holder, TimeSpan length)
    {
        var present = await ReadAsync(group, name).ConfigureAwait(false);
        if (present?.Record.Holder == holder)
            present = await SubmitAsync(group, LeaseCommand.Renew, name, present.Record).ConfigureAwait(false);
        if (present is null || present.Left == TimeSpan.Zero)
        {
            var wanted = new LeaseRecord(owner, holder, Token: 0, present?.Record.Renewal ?? 0, length * Drift);
            present = (await SubmitAsync(group, LeaseCommand.Take, name, wanted).ConfigureAwait(false))!;
        }

        if (present.Record.Holder != holder || present.Record.Silence > TimeSpan.Zero)
            return present;
        await SubmitAsync(group, LeaseCommand.Release, name, present.Record).ConfigureAwait(false);
        throw new OperationFailedException(
            Outcome.Unavailable,
            $"group '{group.Id}' stores the time of a lease once all its nodes run {VersionNames.Own}, and are up together");
    }

    /// <summary>Renews the lease for its first length. Null when it no longer has this fencing token.</summary>
    public async Task<SeenLease?> RenewAsync(IReplicatedGroup group, string name, long token)
    {
        var present = await ReadAsync(group, name).ConfigureAwait(false);
        if (present?.Record.Token == token)
            present = await SubmitAsync(group, LeaseCommand.Renew, name, present.Record).ConfigureAwait(false);
        return present?.Record.Token == token ? present : null;
    }

    /// <summary>Frees the lease if it still has this fencing token.</summary>
    public Task ReleaseAsync(IReplicatedGroup group, string name, long token) =>
        SubmitAsync(group, LeaseCommand.Release, name, new LeaseRecord("", Holder: 0, token, Renewal: 0));

    private async Task<SeenLease?> SubmitAsync(IReplicatedGroup group, LeaseCommand command, string name, LeaseRecord record) =>
        See(group, name, await group.TrySubmitAsync(LeaseMachine.Command(command, name, record)).ConfigureAwait(false));

    // To forget a record only makes a challenger wait longer.
    private SeenLease? See(IReplicatedGroup group, string name, GroupReply reply)
    {
        if (reply.Outcome is not Outcome.Ok)
            throw new OperationFailedException(reply.Outcome, reply.Error);
        var key = (group.Id.Value, name);
        if (reply.Payload.IsEmpty)
        {
            _seen.TryRemove(key, out _);
            return null;
        }

        var record = LeaseRecord.Read(reply.Payload);
        if (!_seen.TryGetValue(key, out var seen) && _seen.Count >= MaxSeen)
            _seen.Clear();
        if (seen.Record != record)
            _seen[key] = seen = (record, time.GetTimestamp());
        var left = (record.Silence > TimeSpan.Zero ? record.Silence : UnknownSilence) - time.GetElapsedTime(seen.At);
        return new SeenLease(record, left > TimeSpan.Zero ? left : TimeSpan.Zero);
    }
}

/// <summary>A lease, and the time after which this node gives it to another holder unless it is renewed.</summary>
internal sealed record SeenLease(LeaseRecord Record, TimeSpan Left);
