namespace Actors.SimulatedBank;

public enum Ending
{
    Unknown,
    Stored,
    NotStored,
}

/// <summary>Checks requests of <see cref="Lists"/> for strict serializability, by a search for a cycle among their dependencies.</summary>
/// <remarks>The final lists give the order of the writes (Kingsbury and Alvaro, Elle, VLDB 2020).</remarks>
public sealed class ListHistory
{
    public const string Atomic = "A Transaction Is Stored Whole";
    public const string Serializable = "Transactions Are Strictly Serializable";

    private readonly List<Request> _requests = [];
    private long _time;

    public int Count => _requests.Count;

    public int Answered => _requests.Count(request => request.Sights is not null);

    /// <summary>Call the result when the request has ended. A timer has no sights, and may run after that.</summary>
    public Action<Ending, Sight[]?> Begin(Visit root)
    {
        var request = new Request(root, Interlocked.Increment(ref _time));
        lock (_requests)
            _requests.Add(request);
        return (ending, sights) =>
        {
            request.Ending = ending;
            request.Sights = sights;
            request.End = Interlocked.Increment(ref _time);
        };
    }

    /// <param name="lists">The final numbers by the names of their lists, with <see cref="Lists.Copies"/>.</param>
    /// <exception cref="PropertyException">The history is wrong, or a timer or message is still under way.</exception>
    public void Check(IReadOnlyDictionary<string, int[]> lists)
    {
        var all = lists.Where(list => list.Key != Lists.Copies).SelectMany(list => list.Value).Order().ToList();
        var stored = all.ToHashSet();
        Require(stored.Count == all.Count, Atomic, () => $"{all.CountBy(each => each).First(each => each.Value > 1).Key} is stored twice");
        var counted = _requests.FindAll(request => Counts(request, stored));
        foreach (var sight in counted.SelectMany(request => request.Sights ?? []))
            RequirePrefix(sight, lists.GetValueOrDefault(sight.List, []));
        foreach (var audit in counted.Where(request => request is { Root.List: "auditor", Sights: not null }))
            Require(audit.Sights!.Sum(sight => sight.Cents) == 0, Serializable, () => $"the balances have another total: {audit}");
        RequireOneOrder(counted, lists);
        Require(all.SequenceEqual(lists[Lists.Copies].Order()), Atomic, () => "the messages differ from the events");
    }

    private static void Require(bool holds, string property, Func<string> detail)
    {
        if (!holds)
            throw new PropertyException(property, detail());
    }

    private static IEnumerable<int> NumbersOf(IEnumerable<Visit> visits) => visits.Select(visit => visit.Number).Where(each => each != 0);

    private static bool Counts(Request request, HashSet<int> stored)
    {
        var found = NumbersOf(request.Root.All()).Where(stored.Contains).ToList();
        var counts = request.Ending is Ending.Stored || (request.Ending is Ending.Unknown && found.Count > 0);
        var expected = NumbersOf(counts ? request.Root.Kept() : []);
        Require(found.SequenceEqual(expected), Atomic, () => $"the lists have [{string.Join(' ', found)}] of {request}");
        return counts;
    }

    private static void RequirePrefix(Sight sight, int[] list)
    {
        var isPrefix = sight.Length <= list.Length && sight.Hash == Sight.HashOf(list.Take(sight.Length));
        var hasAppendedThere = sight.Number == 0 || list.ElementAtOrDefault(sight.Length) == sight.Number;
        Require(isPrefix && hasAppendedThere, Serializable, () => $"{sight} does not fit [{string.Join(' ', list)}]");
    }

    private static void RequireOneOrder(List<Request> requests, IReadOnlyDictionary<string, int[]> lists)
    {
        var graph = new Graph();
        var writers = requests.SelectMany(request => NumbersOf(request.Root.Kept()), (request, number) => (number, request)).ToDictionary();
        foreach (var list in lists.Where(list => list.Key != Lists.Copies).Select(list => list.Value))
        {
            foreach (var (earlier, later) in list.Zip(list.Skip(1)))
                graph.Add(writers[earlier], writers[later]);
        }

        foreach (var (request, sight) in requests.SelectMany(request => request.Sights ?? [], (request, sight) => (request, sight)))
        {
            var list = lists.GetValueOrDefault(sight.List, []);
            if (sight.Length > 0)
                graph.Add(writers[list[sight.Length - 1]], request);
            if (sight.Length < list.Length)
                graph.Add(request, writers[list[sight.Length]]);
        }

        AddRealTime(graph, requests);
        var stuck = graph.Unordered().OfType<Request>().Take(4).ToList();
        Require(stuck.Count == 0, Serializable, () => $"no order has these, and those after them: {string.Join("; ", stuck)}");
    }

    // Each moment is a node, so that the number of edges stays linear.
    private static void AddRealTime(Graph graph, List<Request> requests)
    {
        var last = requests.Select(request => Math.Max(request.Start, request.End)).DefaultIfEmpty().Max();
        for (var moment = 0L; moment < last; moment++)
            graph.Add(moment, moment + 1);
        foreach (var request in requests)
        {
            graph.Add(request.Start, request);
            if (request.Sights is not null)
                graph.Add(request, request.End);
        }
    }

    private sealed class Request(Visit root, long start)
    {
        public Visit Root => root;

        public long Start => start;

        public long End { get; set; }

        public Ending Ending { get; set; }

        public Sight[]? Sights { get; set; }

        public override string ToString() => $"{TextOf(root)} from {start} to {End}, {Ending}";

        private static string TextOf(Visit visit) =>
            $"{visit.List}+{visit.Number}{(visit.Refuses ? "!" : "")}({string.Join(' ', visit.Below.Select(TextOf))})";
    }

    private sealed class Graph
    {
        private readonly List<(object From, object To)> _edges = [];

        public void Add(object from, object to)
        {
            if (!from.Equals(to))
                _edges.Add((from, to));
        }

        /// <summary>The nodes in a cycle, and those behind one.</summary>
        public IEnumerable<object> Unordered()
        {
            var successors = _edges.ToLookup(edge => edge.From, edge => edge.To);
            var waits = _edges.CountBy(edge => edge.To).ToDictionary();
            Queue<object> free = new(successors.Select(node => node.Key).Where(node => !waits.ContainsKey(node)));
            while (free.TryDequeue(out var node))
            {
                foreach (var next in successors[node])
                {
                    if (--waits[next] == 0)
                        free.Enqueue(next);
                }
            }

            return waits.Where(node => node.Value > 0).Select(node => node.Key);
        }
    }
}
