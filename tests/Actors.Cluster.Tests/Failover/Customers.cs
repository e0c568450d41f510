using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using Actors.Swarms;
using Actors.TestKit;

namespace Actors.Cluster.Tests.Failover;

/// <summary>Sends reads and deposits to the accounts, and records all of them in one history.</summary>
internal sealed class Customers
{
    private const int PerNode = 2;

    private readonly AccountsNode[] _nodes;
    private readonly AccountsSetup _setup;
    private readonly ConcurrentQueue<TimeSpan> _answerTimes = [];
    private Task _load = Task.CompletedTask;
    private volatile bool _isStopped;

    public Customers(AccountsNode[] nodes, AccountsSetup setup)
    {
        _nodes = nodes;
        _setup = setup;
        var clock = Stopwatch.StartNew();
        History = new(() => clock.Elapsed);
    }

    /// <summary>One account in each shard, for the load.</summary>
    public static int[] BusyAccounts { get; } = [.. Enumerable.Range(0, Account.Shards)];

    /// <summary>One account in each shard that the load leaves alone. A write that hangs would hide a zombie's stale reads.</summary>
    public static int[] QuietAccounts { get; } = [.. Enumerable.Range(Account.Shards, Account.Shards)];

    public History<KeyValueOperation, KeyValueResult> History { get; }

    /// <summary>The requests that failed, except those whose node the test has ended.</summary>
    public ConcurrentQueue<string> Failures { get; } = [];

    public void StartLoad(int seed) => _load = Task.WhenAll(
        Enumerable.Range(0, PerNode * _nodes.Length).Select(index => VisitAsync(_nodes[index / PerNode], new Random(seed ^ index))));

    public Task StopLoadAsync()
    {
        _isStopped = true;
        return _load;
    }

    /// <summary>Null when the request fails.</summary>
    public Task<Account.Balance?> ReadAsync(AccountsNode node, int account) => RecordAsync(node, new KeyValueOperation.Get($"{account}"));

    /// <inheritdoc cref="ReadAsync"/>
    public Task<Account.Balance?> DepositAsync(AccountsNode node, int account) =>
        RecordAsync(node, new KeyValueOperation.Increment($"{account}", 1));

    public override string ToString() =>
        $"{_answerTimes.Count} answers, the slowest in {_answerTimes.DefaultIfEmpty().Max().TotalSeconds:f2} s; {Failures.Count} failures";

    private async Task VisitAsync(AccountsNode node, Random random)
    {
        for (; !_isStopped; await Task.Delay(_setup.Interval))
        {
            var account = BusyAccounts[random.Next(BusyAccounts.Length)];
            if (node.IsInService)
                await (random.Next(2) == 0 ? ReadAsync(node, account) : DepositAsync(node, account));
        }
    }

    private async Task<Account.Balance?> RecordAsync(AccountsNode node, KeyValueOperation operation)
    {
        var isRead = operation is KeyValueOperation.Get;
        var path = $"/accounts/{operation.Key}?repeats={_setup.Repeats}&timeout={_setup.AskTimeout}";
        var entry = History.Begin(node.Number, operation);
        var balance = await SendAsync(node, isRead ? path : $"{path}&deposit={Guid.CreateVersion7()}");
        if (balance is not null)
            History.Done(entry, new(true, balance.Amount == 0 ? null : $"{balance.Amount}"));
        else if (isRead)
            History.NotApplied(entry);
        return balance;
    }

    private async Task<Account.Balance?> SendAsync(AccountsNode node, string path)
    {
        var answer = await node.Http.SendAsync(HttpMethod.Post, path);
        if (answer.Status == 200)
        {
            _answerTimes.Enqueue(answer.Took);
            return JsonSerializer.Deserialize<Account.Balance>(answer.Body, JsonSerializerOptions.Web);
        }

        var hasNodeEnded = answer.Status is Answer.NotSent or Answer.Broken && !node.IsInService;
        if (!hasNodeEnded)
        {
            Failures.Enqueue($"{DateTime.Now:HH:mm:ss.fff} {node} {path}: {answer}");
            return null;
        }

        // The same id goes to another node. A deposit with an unknown outcome could explain away one that counted twice.
        return _setup.Repeats && Array.Find(_nodes, other => other.IsInService) is { } next ? await SendAsync(next, path) : null;
    }
}
