using System.Text.Json.Nodes;

namespace Actors.Cluster.Tests.Soak;

/// <summary>One time that an alarm fired.</summary>
/// <param name="Machine">Null for an alarm of a whole group.</param>
internal sealed record Alarm(string Name, string Cluster, string? Machine, string? Group, DateTime From, DateTime To)
{
    public override string ToString() => $"{Name} ({$"{Machine} {Group}".Trim()}) from {From:T} to {To:T}";
}

/// <summary>A Prometheus in the hub of the network. It scrapes all machines, and evaluates the shipped rules.</summary>
internal sealed class Prometheus : IDisposable
{
    private const int StepSeconds = 5;

    private readonly DateTimeOffset _began = DateTimeOffset.UtcNow;
    private readonly LoggedProcess _process;
    private readonly HttpNode _http;

    public Prometheus(Deployment machines, string folder)
    {
        File.WriteAllLines(Path.Combine(folder, "prometheus.yml"),
        [
            $"global: {{ scrape_interval: {StepSeconds}s, evaluation_interval: {StepSeconds}s }}",
            $"rule_files: ['{NodeProgram.ConfigOf("alarms.yml")}']",
            "scrape_configs:",
            "- job_name: actors",
            "  static_configs:",
            .. machines.All.Select(machine => $"  - {{ targets: ['{new Uri(machine.Http.Url).Authority}'], labels: {{ job: {machine.Cluster}, instance: {machine} }} }}"),
        ]);
        _http = new HttpNode("http://127.0.0.1:9090", machines.Network.Hub);
        _process = new LoggedProcess(
            ["ip", "netns", "exec", machines.Network.Hub, "prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=prometheus", "--web.listen-address=127.0.0.1:9090"],
            Path.Combine(folder, "prometheus.log"),
            folder);
        _process.Start();
    }

    /// <summary>Waits until Prometheus has present metrics of so many machines.</summary>
    public Task SeesAsync(int machines) => Patiently.UntilAsync(
        $"Prometheus has metrics of {machines} machines", async () => (await QueryAsync("""count by (instance) ({__name__=~"actors_.+"})""")).Count == machines);

    public async Task<IReadOnlyList<Alarm>> AlarmsAsync()
    {
        var alarms = new List<Alarm>();
        foreach (var series in await QueryAsync($$"""ALERTS{alertstate="firing"}[{{(int)(DateTimeOffset.UtcNow - _began).TotalSeconds}}s]"""))
        {
            var (labels, first) = (series!["metric"]!, alarms.Count);
            foreach (var time in series["values"]!.AsArray().Select(sample => DateTime.UnixEpoch.AddSeconds((double)sample![0]!)))
            {
                if (alarms.Count > first && (time - alarms[^1].To).TotalSeconds < 1.5 * StepSeconds)
                    alarms[^1] = alarms[^1] with { To = time };
                else
                    alarms.Add(new Alarm((string)labels["alertname"]!, (string)labels["job"]!, (string?)(labels["instance"] ?? labels["node"]), (string?)labels["group"], time, time));
            }
        }

        return [.. alarms.OrderBy(alarm => alarm.From)];
    }

    public void Dispose()
    {
        _process.Dispose();
        _http.Dispose();
    }

    private async Task<JsonArray> QueryAsync(string query) =>
        JsonNode.Parse((await Patiently.AskAsync(_http, HttpMethod.Get, $"/api/v1/query?query={Uri.EscapeDataString(query)}")).Body)!["data"]!["result"]!.AsArray();
}
