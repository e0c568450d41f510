using System.Collections.Immutable;
using Actors.Replication.KeyValue;

namespace Actors.Swarms;

/// <summary>Adds transactions, scans and expiry to <see cref="KeyValueModel"/>. Keys that agree up to their slash are one part.</summary>
internal sealed class TransactionModel : ISequentialModel<TransactionModel.State, KeyValueOperation, KeyValueResult>
{
    private readonly KeyValueModel _single = new();

    public State Initial { get; } = new(ImmutableSortedDictionary.Create<string, Entry>(StringComparer.Ordinal));

    public static KeyValueResult Committed(int changes) => new(true, $"{changes} changes");

    public static KeyValueResult Refused(int condition) => new(false, $"condition {condition}");

    public static KeyValueResult Scanned(IEnumerable<(string Key, string Value)> entries) => new(true, string.Join(' ', entries));

    public string KeyOf(KeyValueOperation operation) => operation.Key.Split('/')[0];

    public (State Next, KeyValueResult Result) Apply(State state, KeyValueOperation operation)
    {
        var present = state[operation.Key];
        switch (operation)
        {
            case Transaction transaction:
                return Commit(state, transaction);
            case Scan:
                return (state, Scanned(state.Entries.Select(entry => (entry.Key, entry.Value.Value!))));
            case GetWithExpiry:
                return (state, new(present.Timer is not null, present.Value));
            case Expiry expiry:
                return (present.Timer == expiry.Timer ? state.With(expiry.Key, default) : state, new(true));
            default:
                var (next, result) = _single.Apply(new KeyValueState(present.Value), operation);
                var timer = operation is KeyValueOperation.Put ? null : present.Timer;
                return (state.With(operation.Key, new Entry(next.Value, timer)), result);
        }
    }

    private static (State, KeyValueResult) Commit(State before, Transaction transaction)
    {
        var failed = Array.FindIndex(transaction.Conditions, condition => before[condition.Key].Value != condition.Value);
        if (failed >= 0)
            return (before, Refused(failed));
        var changes = Array.FindAll(transaction.Changes, change => change.Kind is StepOp.Put || before[change.Key].Value is not null);
        var state = before;
        foreach (var change in changes)
        {
            var value = change.Kind is StepOp.Expire ? before[change.Key].Value : change.Value;
            state = state.With(change.Key, new Entry(value, change.TimeToLive is null ? null : transaction.Id));
        }

        return (state, Committed(changes.Length));
    }

    /// <param name="Key">The prefix of all its keys.</param>
    /// <param name="Conditions">The value of each key, or null for a key that must be missing.</param>
    internal sealed record Transaction(string Key, int Id, (string Key, string? Value)[] Conditions, Change[] Changes)
        : KeyValueOperation(Key)
    {
        public override string ToString() => $"Transaction {Id}: if [{string.Join(' ', Conditions)}] then {string.Join(' ', Changes)}";
    }

    internal readonly record struct Change(StepOp Kind, string Key, string? Value = null, TimeSpan? TimeToLive = null);

    /// <summary>Reads all keys of a part at once.</summary>
    internal sealed record Scan(string Key) : KeyValueOperation(Key);

    /// <summary>Reads a value, and tells whether it expires.</summary>
    internal sealed record GetWithExpiry(string Key) : KeyValueOperation(Key);

    /// <summary>The group deletes a key, if it still has this timer.</summary>
    /// <remarks>Begin it in the history when the time to live is over, and never end it. So a key may expire late, but not early.</remarks>
    internal sealed record Expiry(string Key, int Timer) : KeyValueOperation(Key);

    /// <param name="Value">Null for a missing key.</param>
    /// <param name="Timer">The id of the transaction that has set the time to live.</param>
    internal readonly record struct Entry(string? Value, int? Timer);

    internal sealed record State(ImmutableSortedDictionary<string, Entry> Entries)
    {
        public Entry this[string key] => Entries.TryGetValue(key, out var entry) ? entry : default;

        public State With(string key, Entry entry) => new(entry.Value is null ? Entries.Remove(key) : Entries.SetItem(key, entry));

        public bool Equals(State? other) => ReferenceEquals(this, other)
            || (other?.Entries.Count == Entries.Count && Entries.All(entry => other[entry.Key] == entry.Value));

        public override int GetHashCode() => Entries.Values.Aggregate(0, HashCode.Combine);

        public override string ToString() => string.Join(' ', Entries);
    }
}
