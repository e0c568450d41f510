using System.Text;
using Actors.Replication;
using Actors.Replication.KeyValue;
using static Actors.Swarms.TransactionModel;

namespace Actors.Swarms;

/// <summary>Sends random operations of the <see cref="TransactionModel"/>, and records them.</summary>
/// <param name="parts">The number of shard keys. Each has three keys.</param>
internal sealed class TransactionClients(Simulation simulation, int parts)
{
    public const string SeveralChanged = "a transaction with a condition changed several keys";
    public const string ConditionFailed = "a condition of a transaction failed";

    private static readonly string[] Names = ["a", "b", "c"];

    /// <summary>The group counts whole milliseconds.</summary>
    private static readonly TimeSpan Rounding = TimeSpan.FromMilliseconds(1);

    private readonly SeededRandom _random = simulation.RandomFor("clients");
    private readonly Dictionary<string, string?> _seen = [];
    private int _ids;

    public History<KeyValueOperation, KeyValueResult> History { get; } = new(() => simulation.Now);

    public IEnumerable<string> Keys => Enumerable.Range(0, parts).SelectMany(part => Names.Select(name => $"{part}/{name}"));

    public KeyValueOperation Draw()
    {
        var prefix = $"{_random.Next(parts)}/";
        var key = prefix + Names[_random.Next(Names.Length)];
        return _random.Next(16) switch
        {
            0 => new KeyValueOperation.Put(key, NewValue()),
            1 => new KeyValueOperation.Delete(key),
            2 => new KeyValueOperation.Increment(key, 1),
            3 => new KeyValueOperation.CompareAndSet(key, _seen.GetValueOrDefault(key), NewValue()),
            < 7 => new GetWithExpiry(key),
            < 11 => new Scan(prefix),
            _ => new Transaction(
                prefix,
                ++_ids,
                [.. SomeKeys(prefix, _random.Next(3)).Select(each => (each, _seen.GetValueOrDefault(each)))],
                [.. SomeKeys(prefix, 1 + _random.Next(3)).Select(DrawChange)]),
        };
    }

    /// <returns>Null unless the operation is known to be done.</returns>
    public async Task<KeyValueResult?> RunAsync(IReplicatedGroup group, KeyValueOperation operation)
    {
        var entry = History.Begin(0, operation);
        var (reply, result) = await SendAsync(group, operation).ConfigureAwait(false);
        if (reply.Outcome is Outcome.Ok)
        {
            History.Done(entry, result);
            return result;
        }

        if (reply.Outcome is not Outcome.Unknown || operation is Scan or GetWithExpiry)
            History.NotApplied(entry);
        return null;
    }

    private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);

    private async Task<(Replication.KeyValue.KeyValueResult, KeyValueResult)> SendAsync(IReplicatedGroup group, KeyValueOperation operation)
    {
        var (map, key) = (new KeyValueClient(group), operation.Key);
        switch (operation)
        {
            case Transaction transaction:
                var commit = await CommitAsync(map, transaction).ConfigureAwait(false);
                return (commit, commit.FailedCondition is { } failed ? Refused(failed) : Committed(commit.Changes));
            case Scan:
                var page = await map.TryScanAsync(key).ConfigureAwait(false);
                var entries = page.Entries.Select(entry => (Key: Text(entry.Key), Value: Text(entry.Value))).ToList();
                foreach (var name in Names)
                    _seen[key + name] = entries.Find(entry => entry.Key == key + name).Value;
                return (page, Scanned(entries));
            case GetWithExpiry:
                var read = await map.TryGetWithExpiryAsync(key).ConfigureAwait(false);
                return (read, new(read.ExpiresAt is not null, read.Found ? Text(read.Value) : null));
            case KeyValueOperation.Increment increment:
                var sum = await map.TryIncrementAsync(key, increment.Delta).ConfigureAwait(false);
                return (sum, new(true, $"{sum.Number}"));
            default:
                var reply = await group.TrySubmitAsync(KeyValueWorkload.Command(operation)).ConfigureAwait(false);
                var write = reply.Outcome is Outcome.Ok ? KeyValueCodec.ReadWriteReply(reply) : new WriteResult(reply);
                return (write, new(write.Changed));
        }
    }

    private async Task<TransactionResult> CommitAsync(KeyValueClient map, Transaction transaction)
    {
        var steps = new KeyValueTransaction();
        foreach (var (key, value) in transaction.Conditions)
            steps = value is null ? steps.If(key, Precondition.IfMissing) : steps.IfValue(key, value);
        foreach (var (kind, key, value, timeToLive) in transaction.Changes)
        {
            steps = kind switch
            {
                StepOp.Put => steps.Put(key, value!, timeToLive),
                StepOp.Expire => steps.Expire(key, timeToLive),
                _ => steps.Delete(key),
            };
            if (timeToLive is { } time)
                simulation.After(time - Rounding, () => History.Begin(0, new Expiry(key, transaction.Id)));
        }

        var result = await map.TryCommitAsync(steps).ConfigureAwait(false);
        if (result.FailedCondition is not null)
            simulation.Reached(ConditionFailed);
        if (result.Changes > 1 && transaction.Conditions.Length > 0)
            simulation.Reached(SeveralChanged);
        return result;
    }

    private Change DrawChange(string key)
    {
        TimeSpan? timeToLive = _random.Chance(0.7) ? TimeSpan.FromMilliseconds(1 + _random.Next(1_500)) : null;
        return _random.Next(6) switch
        {
            0 => new Change(StepOp.Delete, key),
            < 3 => new Change(StepOp.Expire, key, null, timeToLive),
            _ => new Change(StepOp.Put, key, NewValue(), timeToLive),
        };
    }

    private IEnumerable<string> SomeKeys(string prefix, int count) =>
        Names.OrderBy(_ => _random.Next()).Take(count).Select(name => prefix + name);

    /// <summary>A number that no increment of another value reaches.</summary>
    private string NewValue() => $"{++_ids * 1_000}";
}
