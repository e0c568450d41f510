using System.Collections.Concurrent;

namespace Actors.Edge.Serving;

/// <summary>The requests for the paths of one behavior.</summary>
/// <param name="Hits">Requests that caused no request to an origin.</param>
/// <param name="Errors">Answers with a status of 500 or above.</param>
/// <param name="Unchanged">Requests to an origin that brought the same object again.</param>
/// <param name="Changed">Requests to an origin that brought a new version.</param>
/// <param name="LongestUnchanged">The longest time in seconds for which an object is known to have stayed the same.</param>
/// <param name="ShortestLife">The shortest time in seconds after which an object had changed.</param>
internal sealed record PathSummary(string Distribution, string Path, long Requests, long Hits, long Errors, long Unchanged, long Changed, long LongestUnchanged, long? ShortestLife)
{
    /// <summary>Those of <see cref="Unchanged"/> that no <c>min-time</c> would have saved.</summary>
    public long Unavoidable { get; init; }

    /// <summary>The request header that has last prevented a copy.</summary>
    public string? PersonalHeader { get; init; }

    /// <summary>A <c>min-time</c> that would have saved requests, when four of five were needless. It stays below half the life of objects that did change.</summary>
    public long? ProposedSeconds => Unchanged - Unavoidable >= Math.Max(3, 4 * Changed)
        && Math.Min(LongestUnchanged, ShortestLife / 2 ?? long.MaxValue) is > 0 and var seconds ? seconds : null;

    /// <summary>Adds the summaries of several edges.</summary>
    public static IReadOnlyList<PathSummary> Sum(IEnumerable<PathSummary> summaries) => [..
        from summary in summaries
        group summary by (summary.Distribution, summary.Path) into all
        orderby all.Key
        select new PathSummary(
            all.Key.Distribution, all.Key.Path, all.Sum(each => each.Requests), all.Sum(each => each.Hits), all.Sum(each => each.Errors), all.Sum(each => each.Unchanged),
            all.Sum(each => each.Changed), all.Max(each => each.LongestUnchanged), all.Min(each => each.ShortestLife))
        {
            Unavoidable = all.Sum(each => each.Unavoidable),
            PersonalHeader = all.Max(each => each.PersonalHeader),
        }];
}

/// <summary>Counts the requests at one edge since its start, for each behavior.</summary>
internal sealed class RequestLog
{
    private readonly ConcurrentDictionary<(string Distribution, string Path), PathLog> _paths = [];

    /// <summary>The counts for each viewer. They too outlast a change of the settings.</summary>
    public RateLimiters Limiters { get; } = new();

    public PathSummary[] Summaries => [.. _paths.Select(path => path.Value.Summary).Where(summary => summary.Requests + summary.Unchanged + summary.Changed > 0)];

    /// <summary>The bytes that the viewers of each distribution have got.</summary>
    public IEnumerable<KeyValuePair<string, long>> Sent =>
        _paths.AggregateBy(path => path.Key.Distribution, 0L, (sum, path) => sum + path.Value.Sent);

    public PathLog Of(string distribution, string path) => _paths.GetOrAdd((distribution, path), key => new PathLog(key.Distribution, key.Path));

    public void Forget(IReadOnlySet<string> distributions)
    {
        foreach (var key in _paths.Keys.Where(key => distributions.Contains(key.Distribution)))
            _paths.TryRemove(key, out _);
    }
}

/// <summary>Counts the requests of one behavior.</summary>
internal sealed class PathLog(string distribution, string path)
{
    private const int MaxObjects = 2_000;

    private readonly Dictionary<int, (int Version, TimeSpan Since)> _objects = [];      // hashes suffice for a count
    private PathSummary _fetches = new(distribution, path, 0, 0, 0, 0, 0, 0, null);
    private long _hits;
    private long _others;
    private long _errors;
    private long _sent;

    public long Requests => _hits + _others;
    public long Errors => _errors;
    public long Sent => Volatile.Read(ref _sent);
    public PathSummary Summary => _fetches with { Hits = _hits, Requests = Requests, Errors = Errors, PersonalHeader = PersonalHeader };

    /// <inheritdoc cref="PathSummary.PersonalHeader"/>
    public string? PersonalHeader { get; set; }

    public void Answered(bool isHit, bool isError)
    {
        Interlocked.Increment(ref isHit ? ref _hits : ref _others);
        if (isError)
            Interlocked.Increment(ref _errors);
    }

    public void CountSent(long bytes) => Interlocked.Add(ref _sent, bytes);

    /// <summary>The origin has sent or confirmed an object.</summary>
    /// <param name="version">Its <c>ETag</c> or <c>Last-Modified</c>.</param>
    /// <param name="isAvoidable">A <c>min-time</c> would let this response answer later requests. Asked only for a repeat.</param>
    public void Fetched(string target, string version, Func<bool> isAvoidable, TimeSpan now)
    {
        var (key, seen) = (string.GetHashCode(target), string.GetHashCode(version));
        lock (_objects)
        {
            if (_objects.TryGetValue(key, out var known))
            {
                var seconds = (long)(now - known.Since).TotalSeconds;
                _fetches = known.Version == seen
                    ? _fetches with { Unchanged = _fetches.Unchanged + 1, LongestUnchanged = Math.Max(_fetches.LongestUnchanged, seconds) }
                    : _fetches with { Changed = _fetches.Changed + 1, ShortestLife = Math.Min(_fetches.ShortestLife ?? seconds, seconds) };
                if (known.Version == seen && !isAvoidable())
                    _fetches = _fetches with { Unavoidable = _fetches.Unavoidable + 1 };
            }
            else if (_objects.Count >= MaxObjects)
            {
                _objects.Clear();
            }

            if (known.Version != seen)
                _objects[key] = (seen, now);
        }
    }
}
