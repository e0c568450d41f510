using System.Text;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Sharding;

namespace Actors.Swarms;

/// <summary>A client that reads near copies, scans and watches, on a node without shards. Every answer is compared with the true changes of the keys.</summary>
/// <param name="simulation">The run.</param>
/// <param name="history">The true changes.</param>
/// <param name="keyspace">The node's client of the keyspace.</param>
/// <param name="keys">The keys that other users write.</param>
/// <param name="context">The node.</param>
internal sealed class KeyspaceReader(Simulation simulation, ShardHistory history, Keyspace keyspace, IReadOnlyList<string> keys, SimNodeContext context)
{
    private static readonly TimeSpan ReadLimit = TimeSpan.FromSeconds(2);

    private readonly KeyValueClient _client = new(keyspace.Keys);
    private readonly Dictionary<string, int> _seen = [];     // the number of changes of each key up to the last one that the watch has passed on
    private TimeSpan _watchedSince = TimeSpan.MaxValue;

    private bool HasCopies => !keyspace.Holds("");

    private TimeProvider Time => keyspace.Time;

    /// <summary>True when the watch has passed on all changes since its beginning.</summary>
    public bool HasSeenAll => history.Keys.All(key => history.ChangesOf(key) is var changes && (changes[^1].At <= _watchedSince || _seen.GetValueOrDefault(key) == changes.Count));

    /// <summary>Begins with some of the three kinds of reads.</summary>
    public void Start(Action<Func<Task>> begin)
    {
        if (context.Random.Next(2) == 0)
            begin(ScanAsync);
        if (context.Random.Next(2) == 0)
            begin(WatchAsync);
        if (HasCopies)
            begin(UseCopiesAsync);
    }

    // ---- Near reads ----

    private async Task UseCopiesAsync()
    {
        if (context.Random.Next(3) == 0)
        {
            await ReadNearAsync(keys[0]).ConfigureAwait(false);     // the node begins to follow the changes
            await PauseAsync(1_000).ConfigureAwait(false);
            await Task.WhenAll(keys.Select(FetchLateAsync)).ConfigureAwait(false);
        }

        await Task.WhenAny(ReadNearAsync(), ReadRecentAsync()).Unwrap().ConfigureAwait(false);      // neither ends, unless it throws
    }

    /// <summary>Makes the copy of a key by a fetch that returns late. A key is fetched only once, so random delays seldom let a change overtake that fetch.</summary>
    private Task FetchLateAsync(string name)
    {
        var key = Encoding.UTF8.GetBytes(name);
        return keyspace.NearOf(key)!.GetAsync(key, FetchAsync, ReadLimit);

        async Task<GroupReply> FetchAsync(TimeSpan? limit)
        {
            var reply = await keyspace.Keys.TryQueryAsync(KeyValueCodec.WriteQuery(new KeyValueQuery { Op = KeyValueOp.Get, Key = key }), timeout: limit).ConfigureAwait(false);
            await PauseAsync(3_000).ConfigureAwait(false);
            return reply;
        }
    }

    private async Task ReadNearAsync()
    {
        for (var longest = context.Random.Next(5, 500); ; await PauseAsync(longest).ConfigureAwait(false))
            _ = await ReadNearAsync(keys[context.Random.Next(keys.Count)]).ConfigureAwait(false);
    }

    /// <summary>Asks for the last write of a key, as the author of that write would. Some of these reads share a fetch with the other near reads.</summary>
    private async Task ReadRecentAsync()
    {
        for (; ; await PauseAsync(500).ConfigureAwait(false))
        {
            var key = keys[context.Random.Next(keys.Count)];
            if (history.ChangesOf(key) is not [.., var last])
                continue;
            var got = await _client.TryGetRecentAsync(Encoding.UTF8.GetBytes(key), ReadMode.Near, last.Index, timeout: ReadLimit).ConfigureAwait(false);
            simulation.World.Require(got.Outcome is not Outcome.Failed, "True Revisions Are Accepted", $"{key}: {got.Error}");
            var isSeen = got.Outcome is not Outcome.Ok || history.ChangesOf(key).Any(change => change.Index >= last.Index && change.Revision == got.Revision);
            simulation.World.Require(isSeen, "Own Writes Are Seen", $"{key} had revision {got.Revision} in an answer that had to include revision {last.Index}");
        }
    }

    /// <summary>True when every key has a copy that answers with the latest value. A copy on this node answers at once.</summary>
    public async Task<bool> AllFollowAsync()
    {
        foreach (var key in HasCopies ? keys : [])
        {
            var asked = simulation.Now;
            if (await ReadNearAsync(key).ConfigureAwait(false) is not { } revision || (keyspace.AskHolder is null && simulation.Now > asked) || !history.HadSince(key, revision, asked))
                return false;
        }

        return true;
    }

    private async Task<long?> ReadNearAsync(string key)
    {
        var got = await _client.TryGetAsync(Encoding.UTF8.GetBytes(key), ReadMode.Near, ReadLimit).ConfigureAwait(false);
        if (got.Outcome is not Outcome.Ok)
            return null;
        var since = simulation.Now - got.Age;
        simulation.World.Require(history.HadSince(key, got.Revision, since), "Near Reads Know Their Age", $"{key} had revision {got.Revision} in an answer that is at most {got.Age.TotalMilliseconds} ms old, but another one since before {since.TotalSeconds} s");
        return got.Revision;
    }

    // ---- Scans ----

    private async Task ScanAsync()
    {
        for (var limit = context.Random.Next(1, 5); ; await PauseAsync(2_000).ConfigureAwait(false))
        {
            var (found, begun) = (new HashSet<string>(), simulation.Now);
            try
            {
                await foreach (var page in _client.ScanPagesAsync(default, limit: limit).ConfigureAwait(false))
                {
                    foreach (var entry in page.Entries)
                        Require(found.Add(entry.Key.ToText()) && history.HadSince(entry.Key.ToText(), entry.Revision, begun), $"{entry.Key.ToText()} came twice, or with an old value");
                }
            }
            catch (OperationFailedException)
            {
                continue;
            }

            foreach (var key in history.Keys)
                Require(found.Contains(key) || history.HadSince(key, 0, begun), $"{key} is missing");
        }

        void Require(bool holds, string wrong) => simulation.World.Require(holds, "Scans Are Whole", $"{wrong}");
    }

    // ---- Watches ----

    private async Task WatchAsync()
    {
        for (; ; await PauseAsync(100).ConfigureAwait(false))
        {
            try
            {
                var position = await keyspace.PositionAsync(default).ConfigureAwait(false);
                _seen.Clear();
                for (_watchedSince = simulation.Now; ; await PauseAsync(100).ConfigureAwait(false))
                    position = await WatchAsync(position).ConfigureAwait(false);
            }
            catch (Exception e) when (e is CompactedException or OperationFailedException)
            {
                simulation.Note($"a watch begins again: {e.Message}");
            }
        }
    }

    /// <summary>Watches for a while. Returns the position from which another watch continues.</summary>
    private async Task<string> WatchAsync(string position)
    {
        var end = new CancellationTokenSource();
        context.After(TimeSpan.FromMilliseconds(context.Random.Next(10_000)), end.Cancel);
        try
        {
            await foreach (var (change, next) in keyspace.WatchAsync(default, position, end.Token).ConfigureAwait(false))
            {
                if (!change.IsPosition)
                    See(change.Key.ToText(), change.Revision);
                position = next;
            }
        }
        catch (OperationCanceledException)
        {
        }

        return position;
    }

    private void See(string key, long revision)
    {
        var (changes, number) = (history.ChangesOf(key), 0);
        while (number < changes.Count && changes[number].Index != revision)
            number++;
        var isNext = _seen.TryGetValue(key, out var seen) ? number == seen : number == 0 || changes[number - 1].At <= _watchedSince;
        simulation.World.Require(isNext && number < changes.Count, "Watches Are Whole", $"change {number} of {key}, with revision {revision}, came after change {seen - 1}");
        _seen[key] = number + 1;
    }

    private Task PauseAsync(int longestMs) => Task.Delay(TimeSpan.FromMilliseconds(1 + context.Random.Next(longestMs)), Time);
}
