using System.IO.Hashing;

namespace Actors.Replication.Chain;

/// <summary>The keys that entries in flight may change. A query reads the state through this object, which notes whether the query touches such a key.</summary>
internal sealed class DirtyKeys(Applier applier, QueryRunner queries) : IStateReader
{
    private readonly Queue<(long Index, byte[] Key)> _inFlight = new();
    private readonly Dictionary<ulong, long> _lastChange = [];      // by the hash of a key: a collision only makes a clean key dirty
    private long _examined;     // the entries up to this index have been marked
    private long _allDirty;     // the last entry that may change anything
    private bool _isTouched;

    public int Level => applier.State.Level;

    public int LibraryLevel => applier.Level;

    public CallMonitor? Calls => applier.State.Calls;

    /// <summary>Forgets all marks, because another view may have other entries. The next update examines the log again.</summary>
    public void Clear()
    {
        _inFlight.Clear();
        _lastChange.Clear();
        (_examined, _allDirty) = (0, 0);
    }

    /// <summary>Unmarks the applied entries, and marks new ones. An entry that is not durable here has not been forwarded, so the tail cannot have it.</summary>
    public void Update(ReplicatedLog log)
    {
        var applied = applier.Position.Index;
        while (_inFlight.TryPeek(out var oldest) && oldest.Index <= applied)
        {
            var hash = XxHash3.HashToUInt64(_inFlight.Dequeue().Key);
            if (_lastChange.GetValueOrDefault(hash) <= applied)
                _lastChange.Remove(hash);
        }

        for (_examined = Math.Max(_examined, applied); _examined < log.Durable;)
        {
            var keys = applier.KeysOf(log.Read(++_examined));
            if (keys is null)
                _allDirty = _examined;
            foreach (var key in keys ?? [])
            {
                _inFlight.Enqueue((_examined, key));
                _lastChange[XxHash3.HashToUInt64(key)] = _examined;
            }
        }
    }

    /// <summary>Answers a query. Null when an entry in flight may change the answer, or when the query needs a prefetch.</summary>
    public Applied? QueryClean(in Request read)
    {
        if (_allDirty > applier.Position.Index)
            return null;
        _isTouched = false;
        var answer = queries.RunIfWarm(read, queries.ReadsOf(read), this);
        return _isTouched && !queries.WasOverdue ? null : answer;
    }

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        _isTouched |= _lastChange.Count > 0 && _lastChange.ContainsKey(XxHash3.HashToUInt64(key));
        return applier.State.Get(key);
    }

    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(byte[] from, byte[]? to)
    {
        _isTouched |= _inFlight.Any(change => change.Key.AsSpan().SequenceCompareTo(from) >= 0 && (to is null || change.Key.AsSpan().SequenceCompareTo(to) < 0));
        return applier.State.Scan(from, to);
    }
}
