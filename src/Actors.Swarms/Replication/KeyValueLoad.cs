using Actors.Replication;

namespace Actors.Swarms;

/// <summary>A write with an idempotency token, and its answer.</summary>
internal sealed record AnsweredWrite(KeyValueOperation Operation, ReadOnlyMemory<byte> Token, GroupReply Reply);

/// <summary>The shared work of all clients of one run: how many operations are left, and the results.</summary>
/// <param name="simulation">Gives the time of the history.</param>
/// <param name="random">Chooses the mix of operations.</param>
internal sealed class KeyValueLoad(Simulation simulation, SeededRandom random)
{
    /// <summary>The minimum of operations with a known outcome in every run. With fewer, the check would mean little.</summary>
    public const int MinOperations = 200;

    private readonly Dictionary<string, string?> _seen = [];
    private readonly SortedDictionary<Outcome, long> _outcomes = [];
    private readonly int _more = 20 + random.Next(200);
    private readonly int _keys = 1 + random.Next(8);
    private readonly HashSet<int> _busy = [];
    private readonly List<AnsweredWrite> _written = [];
    private readonly List<AnsweredWrite> _refused = [];
    private readonly HashSet<AnsweredWrite> _lost = [];
    private readonly StaleAges _ages = new(simulation);
    private int _taken;
    private int _known;

    /// <summary>
    /// The number of users that share one client at the same time, in a few runs. They fill its window, and reach the limits of its queue and of the group's. 0
    /// in all other runs.
    /// </summary>
    public int Crowd { get; init; } = random.Chance(0.03) ? 100 + random.Next(1200) : 0;

    /// <summary>Shares of writes in percent. All other operations are reads. Some loads mostly increment, which shows each command that runs twice. Some mostly read.</summary>
    public (int Puts, int Deletes, int Swaps, int Increments) Shares { get; } = random.Next(5) switch
    {
        0 => (5, 5, 10, 50),
        1 => (10, 5, 50, 5),
        2 => (25, 0, 0, 0),
        _ => (30, 10, 10, 10),
    };

    /// <summary>A user that only reads, by a lease if possible. So it does not wait for writes or for confirmed reads. Null in most runs.</summary>
    public int? Onlooker { get; set; }

    /// <summary>The group, which checks every answer; null for a keyspace.</summary>
    public SimGroup? Group { get; set; }

    /// <summary>The number of keys. A crowd gets many, because many concurrent operations on one key take long to check.</summary>
    public int Keys => _keys + Crowd / 4;

    /// <summary>The names of the keys.</summary>
    public IReadOnlyList<string> KeyNames => [.. Enumerable.Range(0, Keys).Select(KeyName)];

    public static string KeyName(int number) => $"k{number}";

    /// <summary>The longest pause of a client between two operations.</summary>
    public TimeSpan Think { get; set; } = TimeSpan.FromMilliseconds(1 + random.Next(300));

    /// <summary>The share of stale reads. 0 in half of the runs.</summary>
    public double StaleReads { get; init; } = random.Chance(0.5) ? 0 : random.NextDouble();

    /// <summary>The share of barrier reads among the other reads, whatever the group's settings say. 0 in half of the runs.</summary>
    public double BarrierReads { get; init; } = random.Chance(0.5) ? 0 : random.NextDouble();

    /// <summary>The longest value in bytes. In some runs, only a few such values fit into one message.</summary>
    public int LongestValue { get; init; } = random.Chance(0.85) ? 0 : 30_000;

    /// <summary>The share of operations that repeat a write with its token. 0 in half of the runs.</summary>
    private double Repeats { get; } = random.Chance(0.5) ? 0 : 0.2 * random.NextDouble();

    /// <summary>False when the group forgets tokens during the run. Then a write that is repeated with its token may run twice.</summary>
    public bool TokensLast => Group is null || (!Group.Settings.IsLossy && Group.Settings.TokenRetention >= TimeSpan.FromHours(1));

    public History<KeyValueOperation, KeyValueResult> History { get; } = new(() => simulation.Now);

    public TimeSpan Now => simulation.Now;

    /// <summary>The number of operations with a known outcome.</summary>
    public int Known => _known;

    /// <summary>True when enough operations are done and none is pending.</summary>
    public bool IsDone => AllTaken && _busy.Count == 0;

    /// <summary>The number of operations, unless some of them get no answer.</summary>
    public int Operations => MinOperations + _more + 2 * Crowd;

    private bool AllTaken => _taken >= Operations && _known >= MinOperations;

    public IReadOnlyDictionary<Outcome, long> Outcomes => _outcomes;

    /// <summary>Gives <paramref name="client"/> the number of its next operation. False when no operation is left.</summary>
    public bool TryBegin(int client, out int number)
    {
        number = _taken;
        if (AllTaken)
            return false;
        _taken++;
        _busy.Add(client);
        return true;
    }

    /// <summary><paramref name="client"/> waits for no answer any more.</summary>
    public void End(int client) => _busy.Remove(client);

    public string? LastValue(string key) => _seen.GetValueOrDefault(key);

    public void Saw(string key, string? value) => _seen[key] = value;

    /// <summary>A client got an answer.</summary>
    public void OnReply(in GroupReply reply, KeyValueOperation operation)
    {
        _outcomes[reply.Outcome] = _outcomes.GetValueOrDefault(reply.Outcome) + 1;
        if (reply.Outcome is not Outcome.Unknown)
            _known++;
        if (operation is not KeyValueOperation.Get)
            Group?.OnAnswer(reply);
        if (operation is KeyValueOperation.Put or KeyValueOperation.Increment && reply.Outcome is Outcome.Ok)
            _ages.OnAcknowledged(ScopeOf(operation.Key), reply.Index);
    }

    /// <summary>A write with a token was answered.</summary>
    public void OnWritten(AnsweredWrite write)
    {
        if (TokensLast)
            _written.Add(write);
    }

    /// <summary>A loss is accepted for these keys. Their writes so far get an unknown outcome, and their reads no longer count.</summary>
    public void MayLose(IReadOnlyList<string> keys)
    {
        _lost.UnionWith(_written.Where(write => keys.Contains(write.Operation.Key)));
        _written.RemoveAll(_lost.Contains);
        _ages.OnLoss(keys);
        foreach (var entry in History.Entries.Where(each => each.Outcome is OperationOutcome.Done && keys.Contains(each.Operation.Key)))
        {
            if (entry.Operation is KeyValueOperation.Get)
                entry.Outcome = OperationOutcome.NotApplied;
            else
                (entry.Outcome, entry.EndedOrder) = (OperationOutcome.Unknown, int.MaxValue);
        }
    }

    /// <summary>A write with a token was refused.</summary>
    public void OnRefused(AnsweredWrite write) => _refused.Add(write);

    /// <summary>All writes with a token that were answered or refused.</summary>
    public IEnumerable<AnsweredWrite> Tokens => _written.Concat(_refused);

    /// <summary>A write that a client must repeat now. Null when the client must do a new operation.</summary>
    public AnsweredWrite? Repeatable(Random choice) => _written.Count > 0 && choice.NextDouble() < Repeats ? _written[choice.Next(_written.Count)] : null;

    /// <summary>A client got an answer to a repeated write.</summary>
    public void OnRepeated(AnsweredWrite write, in GroupReply reply)
    {
        _known++;
        if (_lost.Contains(write))
            return;
        if (write.Reply.Outcome is Outcome.Ok && reply.Outcome is Outcome.Ok or Outcome.Failed or Outcome.TokenReused && (reply.Outcome != write.Reply.Outcome || reply.Index != write.Reply.Index || !reply.Payload.Span.SequenceEqual(write.Reply.Payload.Span)))
            simulation.World.Fail("Same Reply", $"a command was answered with {write.Reply}, and under the same token with {reply}");
    }

    /// <summary>A client got the answer to a stale read, which is not a part of the linearizable history.</summary>
    public void OnStaleReply(in GroupReply reply, string key, TimeSpan askedAt)
    {
        _outcomes[reply.Outcome] = _outcomes.GetValueOrDefault(reply.Outcome) + 1;
        _known++;
        if (reply.Outcome is not Outcome.Ok)
            return;
        Group?.OnStaleValue(key, reply);
        if (Group is not { MayHaveLostWrites: true })
            _ages.OnRead(ScopeOf(key), askedAt, reply);
    }

    // The keys of a keyspace may be in different shards.
    private string ScopeOf(string key) => Group is null ? key : "";
}
