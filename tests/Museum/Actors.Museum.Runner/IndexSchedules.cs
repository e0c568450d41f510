using System.Text;
using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Persistence.IndexStore;
using Actors.Swarms;
using Actors.TestKit;
using Actors.Wire;

namespace Actors.Museum;

/// <summary>The journal's side of indexes, under writers, builders and sweepers whose steps come in any order, and however late.</summary>
/// <remarks>
/// An entity's state is the byte of its last event, and that is its key. Only writers with the index choose the shared key.
/// A step that never runs is a crash. The swarm <c>application</c> has the real clients.
/// </remarks>
internal sealed class IndexSchedules
{
    private const byte SharedKey = 1;
    private const int Worlds = 20;
    private const int Steps = 60;

    private static readonly int[] Speeds = [1, 8, 40];

    private readonly Random _random;
    private readonly List<(IEnumerator<bool> Steps, int Speed)> _workers = [];
    private readonly JournalClient[] _groups;
    private readonly IndexDefinition _index;
    private readonly bool _isUnique;
    private readonly bool _hasOldWriters;
    private readonly string[] _ids = ["e0", "e1"];

    private IndexSchedules(Random random)
    {
        _random = random;
        _groups = [.. Enumerable.Range(0, random.Next(4) == 0 ? 1 : 2).Select(NewGroup)];
        _isUnique = random.Next(4) > 0;
        _hasOldWriters = !_isUnique || random.Next(3) == 0;
        _index = new IndexDefinition("keys", layout: 0, new IdFormat("e", "e", ""), usesClaims: _isUnique && _groups.Length > 1);
    }

    public static Swarm Swarm { get; } = new("indexes", Run) { HasMembers = false };

    private IndexJournal Home => _groups[0].Indexes;

    private static JournalClient NewGroup(int number) => new(new DirectJournal($"g{number}"), TimeProvider.System, TimeSpan.FromHours(1));

    private static SwarmRun Run(long seed, SwarmOptions options, FaultPlan? plan, SimulationOptions trace)
    {
        using var simulation = new Simulation(seed, trace);
        var random = new Random((int)seed);
        try
        {
            for (var world = 0; world < Worlds; world++)
                new IndexSchedules(random).Run(simulation);
            return SwarmRun.Of(simulation, Worlds * Steps, null, new FaultPlan());
        }
        catch (SimulationFailedException e)
        {
            return SwarmRun.Of(simulation, Worlds * Steps, e, new FaultPlan());
        }
    }

    private static T Done<T>(Task<T> task) => task.GetAwaiter().GetResult();

    private static void Done(Task task) => task.GetAwaiter().GetResult();

    private static void Finish(IEnumerable<bool> steps) => _ = steps.ToList();

    private static byte[] BytesOf(string id) => Encoding.UTF8.GetBytes(id);

    private void Run(Simulation simulation)
    {
        if (_hasOldWriters)
            Finish(Write(_ids[0], SharedKey, knowsIndex: false));
        else
            Finish(Declare());
        for (var step = 0; step < Steps; step++)
        {
            if (_workers.Count < 5 && _random.Next(_workers.Count + 1) < 2)
                _workers.Add((NewWorker().GetEnumerator(), _random.GetItems(Speeds, 1)[0]));
            var worker = _workers.MaxBy(each => each.Speed * _random.NextDouble() * _random.NextDouble());
            if (!worker.Steps.MoveNext())
                _workers.Remove(worker);
            Check(simulation);
        }

        Finish(Declare());
        foreach (var group in _groups.Concat(_groups))
            Finish(Build(group).Concat(Sweep(group)));
        Check(simulation);
        if (!Array.TrueForAll(_groups, group => StateOf(group)!.HasAllKeys))
            simulation.Fail("An Index Becomes Ready", "the builder has left work");
        var owners =
            Done(Home.ReadClaimsAsync(ClaimOf(SharedKey, ""), from: [])).Items.Select(claim => Encoding.UTF8.GetString(claim.Owner));
        if (_index.UsesClaims && !owners.SequenceEqual(_ids.Where(id => KeyOf(id) is SharedKey)))
            simulation.Fail("Claims Equal Holders", $"after the sweep, the key is claimed by [{string.Join(' ', owners)}]");
    }

    private IEnumerable<bool> NewWorker()
    {
        var id = _random.GetItems(_ids, 1)[0];
        var ownKey = (byte)(id[1] + (10 * _random.Next(2)));
        return _random.Next(_hasOldWriters ? 12 : 7) switch
        {
            0 or 1 or 2 => Write(id, SharedKey, knowsIndex: true),
            3 => Write(id, ownKey, knowsIndex: true),
            4 or 5 => Write(id, key: null, knowsIndex: false),
            6 => Sweep(_random.GetItems(_groups, 1)[0]),
            7 => Write(id, ownKey, knowsIndex: false),
            8 => ChangeHistory(id, ownKey),
            _ => Declare().Concat(Build(GroupOf(id))),
        };
    }

    private void Check(Simulation simulation)
    {
        var keys = _ids.ToDictionary(id => id, KeyOf);
        if (_isUnique && keys.Values.Count(key => key is SharedKey) > 1)
            simulation.Fail("A Unique Key Has One Holder", "both entities have the key");
        foreach (var group in _groups)
        {
            var answer =
                Done(group.Indexes.ReadAsync(_index, new IndexRead(IndexReadKind.Rows, [], [byte.MaxValue], Limit: 9, AllowsStale: false)));
            var rows = answer.Entries.Select(entry => $"e{IndexKeys.IdAt(entry.Position.Span)}={entry.Position.Span[0]}").Order().ToList();
            var states =
                keys.Where(each => GroupOf(each.Key) == group && each.Value is not null).Select(each => $"{each.Key}={each.Value}");
            if (answer.Trouble.Length == 0 && !rows.SequenceEqual(states))
                simulation.Fail("A Ready Index Equals Its States", $"it has [{string.Join(' ', rows)}] for [{string.Join(' ', states)}]");
        }
    }

    private JournalClient GroupOf(string id) => _groups[id[1] % _groups.Length];

    private IndexState? StateOf(JournalClient group) => Done(group.Indexes.StatusAsync(_index)).Index;

    private byte? KeyOf(string id) =>
        Done(GroupOf(id).ReadAsync(id, from: 1, to: long.MaxValue)).Events is [.., var last] ? last.Event.Content.Bytes.Span[0] : null;

    private Claim ClaimOf(byte key, string id) => Claim.Of(_index, [key], BytesOf(id));

    private RowSet RowsOf(byte? key, bool isGained) => new()
    {
        Index = _index.Id,
        Epoch = 1,
        Rows = key is { } only
            ? [new EncodedRow { Key = [only], FirstPart = 1, Counted = [1], IsUnique = _isUnique, IsGained = _isUnique && isGained }]
            : [],
    };

    private IEnumerable<bool> Declare()
    {
        foreach (var group in _groups)
        {
            Done(group.Indexes.DeclareAsync(_index, code: 0, epoch: 1));
            yield return true;
        }
    }

    /// <param name="key">Null commits no event.</param>
    private IEnumerable<bool> Write(string id, byte? key, bool knowsIndex)
    {
        var group = GroupOf(id);
        var start = Done(group.Entities.ReadStartAsync(id));
        var rows = RowsOf(key, isGained: key != KeyOf(id));
        yield return true;
        if (knowsIndex && _index.UsesClaims && rows.GainsKeys)
        {
            if (!Array.TrueForAll(_groups, each => StateOf(each)?.HasAllKeys is true))
                yield break;
            foreach (var step in Take(ClaimOf(key!.Value, id) with { Version = start.Head.Version }, rows.Rows[0]))
                yield return step;
        }

        var events = new ByteWriter();
        if (key is { } only)
            Done(group.AddEventsAsync(events, [(new[] { only }, [])]).AsTask());
        Done(group.Entities.CommitAsync(id, new EntityCommit
        {
            PersistenceId = BytesOf(id),
            Head = start.Head with { Type = "e", Id = id[1..] },
            Highest = start.Highest,
            FirstEvent = start.Highest + 1,
            Events = events.Memory,
            Indexes = knowsIndex ? [rows] : [],
        }));
    }

    private IEnumerable<bool> Take(Claim claim, EncodedRow row)
    {
        for (var attempt = 0; attempt < 3 && !row.IsClaimed; attempt++)
        {
            yield return true;
            row.IsClaimed = Done(Home.TakeStepAsync(ClaimStep.Take, claim)) is ClaimResult.Done;
            var rivals = Done(Home.ReadClaimsAsync(claim, from: [])).Items.FindAll(other => !other.Owner.SequenceEqual(claim.Owner));
            foreach (var step in rivals.SelectMany(Settle))
                yield return step;
        }

        yield return true;
    }

    private IEnumerable<bool> Settle(Claim claim)
    {
        yield return true;
        var verdict = Done(GroupOf(Encoding.UTF8.GetString(claim.Owner)).Indexes.TakeStepAsync(ClaimStep.Settle, claim));
        yield return true;
        if (verdict is ClaimResult.Void)
            Done(Home.TakeStepAsync(ClaimStep.Release, claim));
    }

    private IEnumerable<bool> Sweep(JournalClient group)
    {
        foreach (var review in Done(group.Indexes.ReadReviewsAsync(_index.Id)).Items)
        {
            var claims = Done(Home.ReadClaimsAsync(review, from: [])).Items.FindAll(claim => claim.Owner.SequenceEqual(review.Owner));
            foreach (var step in claims.SelectMany(Settle))
                yield return step;
            Done(group.Indexes.TakeStepAsync(ClaimStep.EndReview, review));
        }
    }

    // A skip may bring back a key that another entity has by now.
    private IEnumerable<bool> ChangeHistory(string id, byte key)
    {
        var group = GroupOf(id);
        var highest = Done(group.HighestAsync(id));
        if (_isUnique || StateOf(group) is null || _random.Next(2) == 0)
            Done(group.WriteAsync(id, highest + 1, [(new[] { key }, [])]));
        else
            Done(group.MarkAsync(id, highest, isSkipped: true, by: "", reason: ""));
        yield return true;
    }

    private IEnumerable<bool> Build(JournalClient group)
    {
        var state = StateOf(group)!;
        var histories =
            Done(group.Indexes.ReadHistoriesAsync(_index, from: [])).Items.FindAll(each => each.Listed?.State is not RowsState.Current);
        var built = histories.ConvertAll(each =>
            new BuiltRows(BytesOf(each.PersistenceId), each.Start.Head.Version, RowsOf(KeyOf(each.PersistenceId), isGained: false)));
        foreach (var (entity, row) in built.Where(_ => _index.UsesClaims).SelectMany(each => each.Set.Rows, (each, row) => (each, row)))
        {
            yield return true;
            var claim = Claim.Of(_index, row.Key, entity.PersistenceId) with { Version = entity.Version };
            row.IsClaimed = Done(Home.TakeStepAsync(ClaimStep.Add, claim)) is ClaimResult.Done;
        }

        yield return true;
        Done(group.Indexes.BuildAsync(state, built, new WalkStep(From: [], To: null, histories.Count)));
    }
}
