using Actors.Clustering;
using Actors.Replication;
using Actors.Replication.KeyValue;

namespace Actors.Swarms;

/// <summary>Writes keys of all regions to a keyspace with <c>home = key</c>, and knows which of them must exist.</summary>
internal sealed class RegionClients(Simulation simulation)
{
    public const string Keyspace = "users";

    private readonly SortedDictionary<string, Fate> _keys = new(StringComparer.Ordinal);
    private readonly Dictionary<string, TimeSpan> _closedAt = [];
    private int _count;

    private enum Fate { Unknown, Stored, Deleting }

    public int Answers { get; private set; }

    public bool IsClosed(string region) => _closedAt.ContainsKey(region);

    /// <summary>From now on, the region must have no key, and take none.</summary>
    public void OnClosed(string region)
    {
        _closedAt.TryAdd(region, simulation.Now);
        if (KeysOf(region).Find(key => _keys[key] is Fate.Stored) is { } stored)
            simulation.Fail("A Closed Region Is Empty", $"{region} was closed with the key {stored}");
    }

    public void OnOpening(string region) => _closedAt.Remove(region);

    public void OnLoss(string region) => KeysOf(region).ForEach(key => _keys[key] = Fate.Deleting);

    /// <summary>Writes a new key. Returns the failure, or null.</summary>
    public async Task<string?> PutAsync(ClusterNode node, string region)
    {
        var key = $"{region}/{++_count}";
        _keys[key] = Fate.Unknown;
        var result = await ClientOf(node).TryPutAsync(key, key).ConfigureAwait(false);
        if (result.Outcome is not Outcome.Ok)
            return $"a write of {key}: {result.Error}";
        Answers++;
        if (_keys.GetValueOrDefault(key, Fate.Deleting) is Fate.Deleting)
            return null;
        _keys[key] = Fate.Stored;
        if (IsClosed(region))
            simulation.World.Fail("A Closed Region Is Empty", $"{key} was acknowledged, and {region} is closed");
        return null;
    }

    public Task DeleteAllAsync(ClusterNode node, string region) => Task.WhenAll(KeysOf(region).ConvertAll(async key =>
    {
        _keys[key] = Fate.Deleting;
        if (await ClientOf(node).TryDeleteAsync(key).ConfigureAwait(false) is { Outcome: Outcome.Ok, Changed: true })
            _keys.Remove(key);
    }));

    /// <summary>Reads the acknowledged keys of a region. Returns the first that is missing, or null.</summary>
    public async Task<string?> MissingAsync(ClusterNode node, string region)
    {
        var keys = KeysOf(region).FindAll(key => _keys[key] is Fate.Stored);
        var reads = await Task.WhenAll(keys.Select(key => ClientOf(node).TryGetAsync(key))).ConfigureAwait(false);
        return keys.Zip(reads).Where(each => each.Second is not { Outcome: Outcome.Ok, Found: true })
            .Select(each => $"{each.First} cannot be read: {each.Second.Error}").FirstOrDefault();
    }

    private static KeyValueClient ClientOf(ClusterNode node) => new(node.Replication.Keyspace(Keyspace).Keys);

    private List<string> KeysOf(string region) => [.. _keys.Keys.Where(key => key.StartsWith($"{region}/", StringComparison.Ordinal))];
}
