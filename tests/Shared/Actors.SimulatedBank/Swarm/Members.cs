using Actors.Replication.Operations;
using Actors.Simulator;
using Actors.TestKit;

namespace Actors.SimulatedBank;

/// <summary>Rolls a release with a unique index out, back and out again, while members compete for a few keys and read the index.</summary>
internal sealed class Members(SimulatedCluster cluster, Witness witness)
{
    private const string SeesWrites = "A Query Sees Each Acknowledged Write";
    private const string OneHolder = "A Unique Key Has One Holder";

    private static readonly string[] Ids = ["ann", "bob", "cy", "di"];
    private static readonly string[] Mails = ["a", "b", "c", "d", "e"];

    private readonly Random _random = cluster.Random;
    private readonly HashSet<SimulatedNode> _upgraded = [];
    private readonly Dictionary<string, int> _acknowledged = [];
    private readonly Dictionary<int, Write> _writes = [];
    private readonly List<(string Id, ByMail Row)> _seen = [];
    private readonly bool _beginsWithIndex = cluster.Random.Next(2) == 0;
    private long _clock;

    public void Declare(ActorsBuilder declared, SimulatedNode node)
    {
        if (_beginsWithIndex || _upgraded.Contains(node))
            declared.AddEntity<IndexedMember>("members", shards: 4);
        else
            declared.AddEntity<Member>("members", shards: 4);
    }

    public async Task RollOutAsync()
    {
        if (_beginsWithIndex)
            return;
        var nodes = cluster.Nodes.ToArray();
        _random.Shuffle(nodes);
        foreach (var node in _random.Next(2) == 0 ? [nodes[0], nodes[0], .. nodes] : nodes)
        {
            await Task.Delay(_random.Next(3_000));
            if (!_upgraded.Remove(node))
                _upgraded.Add(node);
            var kind = _random.GetItems([FaultKind.Crash, FaultKind.PowerLoss, FaultKind.GracefulShutdown], 1)[0];
            await cluster.InjectAsync(kind, TimeSpan.FromMilliseconds(_random.Next(500)), node);
        }

        await Task.Delay(5_000);
    }

    public Task UseAsync(SimulatedNode node, int number) => _random.Next(3) == 0 ? QueryAsync(node) : RenameAsync(node, number);

    /// <summary>Throws until the index is ready, and no write is under way.</summary>
    public async Task AuditAsync(SimulatedNode node)
    {
        var histories = new Dictionary<string, Renamed[]>();
        foreach (var id in Ids)
            histories[id] = (await node.CallAsync(all => all.GetRequiredService<Entities<IMember>>()[id].Ask(new GetNames()))).All;
        var page = await node.CallAsync(all => all.GetRequiredService<EntityIndex<ByMail>>().PageAsync(10));
        var sum = await node.CallAsync(all => all.GetRequiredService<EntityIndex<ByMail>>().SumAsync());
        var states = histories.Where(each => each.Value.Length > 0)
            .Select(each => new IndexItem<ByMail>(each.Key, new(each.Value[^1].Mail, each.Value.Length)));
        if (!page.Items.OrderBy(item => item.Id).SequenceEqual(states) || sum != states.Sum(item => item.Row.Version))
            throw new PropertyException("A Ready Index Equals Its States", $"it has {string.Join(", ", page.Items)}, and the sum {sum}");

        foreach (var (id, row) in _seen)
            witness.Require(histories[id].ElementAtOrDefault(row.Version - 1)?.Mail == row.Mail, SeesWrites, $"{id} has never had {row}");
        List<Hold> holds = [.. histories.SelectMany(each => HoldsOf(each.Key, each.Value))];
        foreach (var (one, other) in holds.SelectMany(_ => holds, (one, other) => (one, other)))
        {
            var overlap = one.Id != other.Id && one.Mail == other.Mail && Math.Max(one.From, other.From) < Math.Min(one.To, other.To);
            witness.Require(!overlap, OneHolder, $"{one.Id} and {other.Id} hold {one.Mail}");
        }

        foreach (var taken in _writes.Values.Where(write => write.TakenAt is not null))
        {
            var hasRival = holds.Exists(
                hold => hold.Id != taken.Id && hold.Mail == taken.Mail && hold.Earliest < taken.TakenAt && hold.Latest > taken.SentAt);
            witness.Require(hasRival, "Only A Held Key Is Taken", $"nobody has held {taken.Mail} for {taken.Id}");
        }

        cluster.Log(
            $"members have {holds.Count} keys, {_writes.Values.Count(write => write.TakenAt is not null)} refusals and {_seen.Count} rows");
    }

    private IEnumerable<Hold> HoldsOf(string id, Renamed[] history) => history.Select((change, at) =>
    {
        var later = Array.ConvertAll(history[(at + 1)..], each => _writes[each.Number]);
        var write = _writes[change.Number];
        var from = Math.Min(write.AcknowledgedAt, later is [] ? long.MaxValue - 1 : long.MaxValue);
        var latest = later.Select(each => each.AcknowledgedAt).Append(long.MaxValue).Min();
        return new Hold(id, change.Mail, from, To: later is [var next, ..] ? next.SentAt : long.MaxValue, write.SentAt, latest);
    });

    private async Task RenameAsync(SimulatedNode node, int number)
    {
        var write = new Write(_random.GetItems(Ids, 1)[0], _random.GetItems(Mails, 1)[0], SentAt: ++_clock);
        _writes[number] = write;
        try
        {
            var reply =
                await node.CallAsync(all => all.GetRequiredService<Entities<IMember>>()[write.Id].Ask(new Rename(number, write.Mail)));
            write.AcknowledgedAt = ++_clock;
            _acknowledged[write.Id] = Math.Max(reply.Numbers.Length, _acknowledged.GetValueOrDefault(write.Id));
        }
        catch (OperationFailedException e) when (e.TakenIndex is not null)
        {
            write.TakenAt = ++_clock;
        }
    }

    private async Task QueryAsync(SimulatedNode node)
    {
        var before = _acknowledged.ToDictionary();
        var page = await node.CallAsync(async all =>
            all.GetRequiredService<ActorsBuilder>().Entities.ContainsKey(typeof(Member))
                ? null
                : await all.GetRequiredService<EntityIndex<ByMail>>().PageAsync(10));
        if (page is null)
            return;
        _seen.AddRange(page.Items.Select(item => (item.Id, item.Row)));
        foreach (var (id, version) in before)
        {
            var rows = page.Items.Where(item => item.Id == id).ToList();
            var isCurrent = rows is [var only] && only.Row.Version >= version;
            witness.Require(isCurrent, SeesWrites, $"{id} has [{string.Join(' ', rows)}] after {version} writes");
        }
    }

    /// <summary>Its times count the events of this class, because the clocks of nodes may be wrong.</summary>
    private sealed record Write(string Id, string Mail, long SentAt)
    {
        public long AcknowledgedAt { get; set; } = long.MaxValue;

        public long? TakenAt { get; set; }
    }

    /// <summary>The member has had the key at least from one time to the next, and at most between the last two.</summary>
    private sealed record Hold(string Id, string Mail, long From, long To, long Earliest, long Latest);
}
