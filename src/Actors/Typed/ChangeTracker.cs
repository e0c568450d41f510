using Actors.Replication;
using Actors.Storage;
using Actors.Typed.RoundTrips;

namespace Actors.Typed;

/// <summary>Finds a mutable value that one command has read or stored, and then changed without storing it.</summary>
/// <remarks>It looks only at the command's own values and their bytes, so all replicas give the same answer.</remarks>
internal sealed class ChangeTracker(IValueCodec codec)
{
    /// <summary>A command may scan more than fits the memory. It keeps its first values, and its latest ones, with so many bytes.</summary>
    private const int MaxBytes = 4 << 20;
    private const int BytesPerEntry = 100;

    private readonly Dictionary<byte[], List<Entry>> _rows = new(BytesComparer.Instance);
    private long _bytes;
    private long _sweepAt = 2 * MaxBytes;
    private string? _overwrite;

    /// <param name="row">The whole key in the state.</param>
    public void OnRead<T>(string collection, byte[] row, T value, byte[] bytes)
    {
        if (_bytes > _sweepAt)
            Sweep();
        if (!_rows.TryGetValue(row, out var entries))
        {
            entries = [];
            _rows[row] = entries;
        }

        entries.Add(new Entry<T>(collection, value, bytes) { IsEarly = _bytes < MaxBytes });
        _bytes += BytesPerEntry + bytes.Length;
    }

    public void OnStored<T>(string collection, byte[] row, T value, byte[] bytes)
    {
        // A new object may have taken the changed parts of those that were read. One of those has only its own changes.
        var others = _rows.GetValueOrDefault(row);
        if (others?.Find(entry => entry.Holds(value)) is { IsOutdated: true } outdated)
            _overwrite = First(_overwrite, outdated.RefusalOfOverwrite);
        if (others?.RemoveAll(entry => entry.Holds(value)) is 0)
            others.Clear();
        foreach (var entry in others ?? [])
            entry.IsOutdated |= !entry.WasReadAs(bytes);
        OnRead(collection, row, value, bytes);
    }

    public void OnRemoved(byte[] row) => _rows.Remove(row);

    public void OnCleared(byte[] prefix)
    {
        foreach (var row in _rows.Keys.Where(row => row.AsSpan().StartsWith(prefix)))
            _rows.Remove(row);
    }

    /// <exception cref="CommandRejectedException">A change would be lost.</exception>
    public void RequireAllStored()
    {
        var refusal = _overwrite;
        foreach (var entries in _rows.Values)
        {
            foreach (var entry in entries)
            {
                if (entry.HasChanged(codec))
                    refusal = First(refusal, entry.Refusal);
            }
        }

        if (refusal is not null)
            throw new CommandRejectedException(refusal);
    }

    // The threads of a command may have read in any order.
    private static string First(string? one, string other) => one is not null && string.CompareOrdinal(one, other) < 0 ? one : other;

    private void Sweep()
    {
        foreach (var (row, entries) in _rows)
        {
            entries.RemoveAll(entry => !entry.IsEarly && !entry.HasChanged(codec));
            if (entries.Count == 0)
                _rows.Remove(row);
        }

        _sweepAt = _bytes + MaxBytes;
    }

    private abstract class Entry
    {
        public bool IsEarly { get; init; }

        /// <summary>Sessions store it, so a change of the text needs a level.</summary>
        public abstract string Refusal { get; }

        /// <inheritdoc cref="Refusal"/>
        public abstract string RefusalOfOverwrite { get; }

        /// <summary>True when another reading of its key was changed and stored. A dictionary would have given both one object.</summary>
        public bool IsOutdated { get; set; }

        public abstract bool WasReadAs(byte[] bytes);

        public abstract bool Holds(object? other);

        public abstract bool HasChanged(IValueCodec codec);
    }

    private sealed class Entry<T>(string collection, T value, byte[] stored) : Entry
    {
        public override string Refusal =>
            $"a value of type {value!.GetType().Name} in collection '{collection}' was changed and not stored: "
            + "assign it to its key or index after the last change, or change a copy";

        public override string RefusalOfOverwrite =>
            $"a value of type {value!.GetType().Name} in collection '{collection}' was read twice, and one copy would overwrite the other: "
            + "read the key once, or read it again after each store";

        public override bool WasReadAs(byte[] bytes) => bytes.AsSpan().SequenceEqual(stored);

        public override bool Holds(object? other) => ReferenceEquals(value, other);

        public override bool HasChanged(IValueCodec codec)
        {
            try
            {
                var json = codec as LosslessJson;
                var now = json?.EncodeUnchecked(value) ?? codec.Encode(value);
                if (now.AsSpan().SequenceEqual(stored))
                    return false;

                // Another release may have written the bytes.
                return json is null ? !now.AsSpan().SequenceEqual(codec.Encode(codec.Decode<T>(stored))) : IsReadDifferently(now, json);
            }
            catch (Exception e) when (Applied.IsDeterministic(e))
            {
                return CanBeWritten(codec);     // then a change has made it unwritable
            }
        }

        private static IEnumerable<Place> ChangesBetween(T one, T other, LosslessJson json) =>
            from difference in ValueComparison.Differences(one, other, typeof(T), json.Shapes)
            where difference.IsChange || difference.Kind is DifferenceKind.Subtype
            select difference.Place;

        // A member that the bytes lack may get another value at each reading, such as a new id.
        private bool IsReadDifferently(byte[] now, LosslessJson json)
        {
            var before = json.Decode<T>(stored);
            var changes = ChangesBetween(json.Decode<T>(now), before, json).ToList();
            return changes.Count > 0 && changes.Except(ChangesBetween(json.Decode<T>(stored), before, json)).Any();
        }

        private bool CanBeWritten(IValueCodec codec)
        {
            try
            {
                codec.Decode<T>(codec.Encode(codec.Decode<T>(stored)));
                return true;
            }
            catch (Exception e) when (Applied.IsDeterministic(e))
            {
                return false;
            }
        }
    }
}
