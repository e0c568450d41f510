namespace Actors.Cluster.Tests.Soak;

/// <summary>A slow <see cref="Workload"/> on a group or a keyspace. The shards of a keyspace are split and merged meanwhile.</summary>
internal sealed class KeysLoad : Load, IDisposable
{
    private readonly Workload _work;
    private readonly HttpNode _node;
    private readonly string _name;
    private Workload.Moment? _beforeBackup;
    private Workload.Moment? _afterBackup;
    private int _moves;

    /// <param name="kind"><c>groups</c> or <c>keyspaces</c>.</param>
    public KeysLoad(string kind, string name, Machine[] machines, int seed)
        : base(name)
    {
        var nodes = Array.ConvertAll(machines, machine => machine.Client());
        foreach (var node in nodes)
            node.Keys = $"/v1/{kind}/{name}/keys";
        (_name, _node, _work) = (name, nodes[0], new Workload(nodes, Report, seed, TimeSpan.FromSeconds(1.5)));
        var random = new Random(seed);
        if (kind == "keyspaces")
            Repeat(20_000, _ => MoveAsync(random.Next()));
    }

    public override Task ProgressAsync() => _work.ProgressAsync(steps: 3);

    public override void BackupBegins() => _beforeBackup = _work.Now();

    public override void BackupHasEnded() => _afterBackup = _work.Now();

    public override Task CheckRestoredAsync() => _work.RequireMomentBetweenAsync(_beforeBackup!, _afterBackup!);

    public void Dispose() => _work.Dispose();

    protected override async Task CheckAsync()
    {
        await _work.FinishAsync();
        var groups = await GroupsAsync();
        Assert.NotEmpty(groups);
        foreach (var group in groups)
        {
            var verified = await Patiently.AskAsync(_node, HttpMethod.Post, $"/v1/groups/{group}/verify");
            Assert.True(verified.Member("agree") == "True", $"the replicas of {group} differ: {verified}");
        }

        Report.WriteLine($"linearizable; the replicas of {string.Join(", ", groups)} agree; {_moves} ranges moved");
    }

    private async Task MoveAsync(int choice)
    {
        if (await GroupsAsync() is { Length: > 0 } shards
            && await _node.SendAsync(HttpMethod.Post, $"/v1/keyspaces/{_name}/shards/{shards[choice % shards.Length]}/{(_moves % 2 == 0 ? "split" : "merge")}") is { Status: 200 })
            _moves++;
    }

    private async Task<string[]> GroupsAsync() => [.. (await _node.StatusAsync())?.Groups.Select(group => group.Name).Where(group => group.Split('.')[0] == _name) ?? []];
}
