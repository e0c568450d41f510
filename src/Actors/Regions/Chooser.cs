using Actors.Timing;

namespace Actors.Regions;

/// <summary>Chooses among servers that can all answer a request. It learns from the answers which are near, busy or broken.</summary>
/// <remarks>
/// A server costs its latency times its open requests. Two servers are drawn from the nearest ones, and the cheaper is chosen: so many clients do not all choose the same one. Farther servers take
/// part when the near ones have become as slow. A server that fails is left out for a while, but never more than half of them: when most look broken, the fault is probably elsewhere.
/// </remarks>
/// <param name="random">Draws the servers.</param>
/// <typeparam name="TServer">What names a server.</typeparam>
internal sealed class Chooser<TServer>(Random random)
    where TServer : notnull
{
    private const int FailuresInRow = 5;
    private const int Remembered = 20;          // answers and failures; half of them must be failures
    private const double NearFactor = 2;        // servers up to twice as far as the nearest count as near

    private static readonly Backoff Breaks = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));
    private static readonly TimeSpan Halved = TimeSpan.FromSeconds(10);         // a latency that was not measured again counts half after this time, so that a server that was slow is tried again
    private static readonly TimeSpan Equal = TimeSpan.FromMilliseconds(1);      // smaller differences are chance

    private readonly Dictionary<TServer, Server> _servers = [];

    /// <summary>Chooses a server for a request that is sent now. Its end must be reported to <see cref="Answered"/> or <see cref="Failed"/>.</summary>
    /// <param name="servers">At least one.</param>
    /// <param name="now">A time that never goes back.</param>
    public TServer Choose(IReadOnlyList<TServer> servers, TimeSpan now)
    {
        var known = servers.Select(name => (Name: name, Server: Known(name))).ToList();
        var left = known.Where(server => !server.Server.IsOut(now)).ToList();
        if (2 * left.Count < known.Count)
            left = known;
        var latencies = left.Select(server => server.Server.LatencyAt(now)).OfType<TimeSpan>().Order().ToList();
        var usual = latencies.Count > 0 ? latencies[latencies.Count / 2] : TimeSpan.Zero;      // of a server that has not answered yet
        var limit = latencies.Count > 0 ? (latencies[0] * NearFactor) + Equal : TimeSpan.MaxValue;
        var near = left.Where(server => (server.Server.LatencyAt(now) ?? usual) <= limit).ToList();
        if (near.Count == 0)
            near = left;
        var (first, second) = (near[random.Next(near.Count)], near[random.Next(near.Count)]);
        var chosen = Cost(second.Server) < Cost(first.Server) ? second : first;
        chosen.Server.Open++;
        return chosen.Name;

        TimeSpan Cost(Server server) => ((server.LatencyAt(now) ?? usual) + Equal) * (server.Open + 1);
    }

    /// <summary>A server has answered after <paramref name="latency"/>.</summary>
    public void Answered(TServer name, TimeSpan latency, TimeSpan now) => Known(name).Note(latency, isFailure: false, now);

    /// <summary>A server has refused a request, or has not answered for <paramref name="waited"/>.</summary>
    public void Failed(TServer name, TimeSpan waited, TimeSpan now) => Known(name).Note(waited, isFailure: true, now);

    /// <summary>The client no longer wants the answer, which says nothing about the server.</summary>
    public void Cancelled(TServer name) => Known(name).Open--;

    /// <summary>A server has failed so often that it is left out now.</summary>
    public bool IsOut(TServer name, TimeSpan now) => Known(name).IsOut(now);

    private Server Known(TServer name)
    {
        if (!_servers.TryGetValue(name, out var server))
            _servers[name] = server = new Server();
        return server;
    }

    private sealed class Server
    {
        private readonly Queue<bool> _ends = new();     // of the latest requests; true for a failure
        private TimeSpan? _latency;
        private TimeSpan _measuredAt;
        private TimeSpan _outUntil;
        private TimeSpan _break = Breaks.First;
        private int _failures;                          // one after the other

        public int Open { get; set; }

        public bool IsOut(TimeSpan now) => now < _outUntil;

        public TimeSpan? LatencyAt(TimeSpan now) => _latency / Math.Pow(2, (now - _measuredAt) / Halved);

        /// <summary>The latency follows a rise at once, and a fall slowly. A failure never makes a server look faster.</summary>
        public void Note(TimeSpan latency, bool isFailure, TimeSpan now)
        {
            Open = Math.Max(0, Open - 1);
            var before = LatencyAt(now) ?? latency;
            (_latency, _measuredAt) = (latency > before ? latency : isFailure ? before : (0.8 * before) + (0.2 * latency), now);
            _ends.Enqueue(isFailure);
            if (_ends.Count > Remembered)
                _ends.Dequeue();
            _failures = isFailure ? _failures + 1 : 0;
            if (!isFailure && _ends.All(failed => !failed))
                _break = Breaks.First;
            if (_failures < FailuresInRow && (_ends.Count < Remembered || 2 * _ends.Count(failed => failed) < Remembered))
                return;
            // One more failure after the break is enough for the next one, which is longer.
            (_outUntil, _failures) = (now + _break, FailuresInRow - 1);
            _break = Breaks.Next(_break);
            _ends.Clear();
        }
    }
}
