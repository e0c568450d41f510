using System.Text.Json;
using System.Text.Json.Nodes;
using static Actors.Cluster.Tests.ExpectedJson;

namespace Actors.Cluster.Tests;

/// <summary>The processes of an application in an archive. It reads their state in the form that <c>expected.json</c> has.</summary>
internal class ArchivedApplication : IDisposable
{
    private readonly ITestOutputHelper _output;
    private readonly List<(LoggedProcess Process, HttpNode Web)> _nodes = [];

    /// <summary>For nodes with the same settings.</summary>
    public ArchivedApplication(
        IReadOnlyList<string> program, string folder, string data, string[] names, string settings, ITestOutputHelper output,
        WallClock? clock = null, params (string Name, string Value)[] variables)
        : this(program, folder, data, names, _ => settings, output, clock, variables)
    {
    }

    /// <param name="folder">The unpacked archive.</param>
    /// <param name="data">The folder in the archive that has the data of each node, and the backups.</param>
    /// <param name="settingsOf">Returns the settings for the name of a node.</param>
    public ArchivedApplication(
        IReadOnlyList<string> program, string folder, string data, string[] names, Func<string, string> settingsOf,
        ITestOutputHelper output, WallClock? clock = null, params (string Name, string Value)[] variables)
    {
        _output = output;
        var (ports, apiPorts, webPorts) = (Ports.Free(names.Length), Ports.Free(names.Length), Ports.Free(names.Length));
        Api = new HttpNode($"http://127.0.0.1:{apiPorts[0]}/v1/", null);
        foreach (var (i, name) in names.Index())
        {
            var file = Path.Combine(folder, $"{name}.conf");
            File.WriteAllText(file, $$"""
                actors {
                  node = {{name}}, address = "127.0.0.1:{{ports[i]}}", http.port = {{apiPorts[i]}}, insecure = on
                  seeds = {{JsonSerializer.Serialize(ports.Select(port => $"127.0.0.1:{port}"))}}
                  initial-nodes = {{JsonSerializer.Serialize(names)}}
                  data-directory = {{data}}/{{name}}, backup.to = {{data}}/backups
                  {{settingsOf(name)}}
                }
                """);
            var web = new HttpNode($"http://127.0.0.1:{webPorts[i]}/", null);
            var process = new LoggedProcess(program, Path.Combine(folder, $"{name}.log"), folder)
            {
                Clock = clock,
                Variables = { ["ACTORS_CONFIG"] = file, ["ASPNETCORE_URLS"] = web.Url },
            };
            foreach (var (variable, value) in variables)
                process.Variables[variable] = value;
            _nodes.Add((process, web));
            process.Start();
        }
    }

    public int Count => _nodes.Count;

    /// <summary>The application's own web server in each process.</summary>
    public IReadOnlyList<HttpNode> Servers => [.. _nodes.Select(node => node.Web)];

    /// <summary>The API of the first node.</summary>
    public HttpNode Api { get; }

    /// <summary>What the first process has written.</summary>
    public string Log => LogOf(node: 0);

    public string LogOf(int node) => _nodes[node].Process.Log;

    /// <summary>Kills a process, and starts another program in its place.</summary>
    public void Restart(int node, IReadOnlyList<string> program)
    {
        var process = _nodes[node].Process;
        process.Kill();
        process.CommandLine = program;
        process.Start();
    }

    /// <summary>Waits for the end of a process, and returns its exit code.</summary>
    public Task<int> EndAsync(int node) => _nodes[node].Process.EndAsync(TimeSpan.FromMinutes(3));

    public Task HealthyAsync() => Task.WhenAll(_nodes.Select(node => RealCluster.UntilAsync($"{node.Web.Url} is ready", async () =>
        await node.Web.SendAsync(HttpMethod.Get, "healthz") is { Status: 200 } answer ? answer : null)));

    /// <summary>A request to the application's own routes.</summary>
    public async Task<JsonNode> WebAsync(string method, string path, object? body = null) =>
        JsonNode.Parse(await WebTextAsync(method, path, body))!;

    public Task<string> WebTextAsync(string method, string path, object? body = null) =>
        SendAsync(Servers[0], method, path, body is null ? null : JsonSerializer.Serialize(body));

    /// <summary>Waits until the node's API is ready too.</summary>
    public Task ApiReadyAsync() => RealCluster.UntilAsync($"{Api.Url} is ready", async () =>
        await Api.SendAsync(HttpMethod.Get, "../healthz/ready") is { Status: 200 } answer ? answer : null);

    public async Task<JsonNode> ReadAsync(string path) => JsonNode.Parse(await SendAsync(Api, "GET", path))!;

    public Task<string> PostAsync(string path, string? body = null) => SendAsync(Api, "POST", path, body);

    /// <summary>The journal, as the archive of 0.3.0 has it.</summary>
    public async Task<Dictionary<string, object?>> JournalAsync()
    {
        var ids = await ListAsync("journals/persistence/ids?", "ids");
        return new()
        {
            ["persistence ids"] = Columns(ids, "id", "highest", "deletedTo"),
            ["events"] = await RecordsAsync("events", ids, payload => Shortened(Dumped(payload))),
            ["snapshots"] = await RecordsAsync("snapshots", ids, payload => Shortened(Dumped(payload))),
        };
    }

    public async Task RequireAgreementAsync(params string[] groups)
    {
        foreach (var group in groups)
        {
            await BecomesAsync($$"""{ "agree": true, "replicas": {{Count}} }""", async () =>
            {
                var result = JsonNode.Parse(await PostAsync($"groups/{group}/verify"))!;
                return new { agree = result["agree"], replicas = result["replicas"]!.AsArray().Count };
            });
        }
    }

    public async Task<Dictionary<string, object?>> CollectionsAsync(string place, string query = "")
    {
        var found = new Dictionary<string, object?>();
        foreach (var each in await ListAsync($"{place}/state?{query}", "collections"))
        {
            var (kind, name) = ($"{each["kind"]}", $"{each["name"]}");
            found[name] = kind == "counter" ? each["count"] : await ItemsAsync(kind, name);
        }

        return found;

        async Task<object> ItemsAsync(string kind, string name) =>
            from item in await ListAsync($"{place}/state/items?{query}kind={kind}&name={name}&", "items")
            select new object?[] { item["key"], Shortened($"{item["value"]}") };
    }

    public async Task<IEnumerable<JsonNode?>> SlicesAsync(string projection, string field) =>
        from each in (await ReadAsync("projections"))["projections"]!.AsArray()
        where (string?)each["name"] == projection
        from slice in each["slices"]!.AsArray()
        select slice[field];

    public void Dispose()
    {
        Api.Dispose();
        foreach (var (process, web) in _nodes)
        {
            process.Dispose();
            web.Dispose();
            _output.WriteLine($"---- {web.Url}\n{process.Log}");
        }
    }

    protected static IEnumerable<JsonNode?[]> Columns(IEnumerable<JsonNode> rows, params string[] names) =>
        rows.Select(row => Array.ConvertAll(names, name => row[name]));

    /// <summary>Waits while a group has no leader. Each request of the tests may be repeated.</summary>
    protected static async Task<string> SendAsync(HttpNode node, string method, string path, string? body = null)
    {
        var answer = await RealCluster.UntilAsync($"an answer to {method} {path}", async () =>
        {
            var tried = await node.SendAsync(new(method), path, body, ("Content-Type", "application/json"));
            return tried.Status is 503 or 504 ? null : tried;
        });
        Assert.True(answer.Status is 200 or 201 or 202 or 204, $"{method} {path}: {answer}");
        return answer.Body;
    }

    /// <param name="kind">"events" or "snapshots".</param>
    protected async Task<object> RecordsAsync(string kind, IEnumerable<JsonNode> ids, Func<JsonNode?, object?> showPayload)
    {
        var records = new Dictionary<string, object>();
        foreach (var id in ids.Select(each => $"{each["id"]}"))
        {
            records[id] =
                from row in await ListAsync($"journals/persistence/{kind}?id={Uri.EscapeDataString(id)}&", kind)
                select new[] { row["sequenceNr"], row["time"], row["serializer"], row["manifest"], showPayload(row["payload"]) };
        }

        return records;
    }

    public async Task<List<JsonNode>> ListAsync(string path, string name)
    {
        var found = new List<JsonNode>();
        for (var from = ""; ;)
        {
            var page = await ReadAsync($"{path}limit=1000{from}");
            found.AddRange(page[name]!.AsArray()!);
            if ($"{page["continueWith"]}" is not [_, ..] next)
                return found;
            from = $"&from={Uri.EscapeDataString(next)}";
        }
    }
}
