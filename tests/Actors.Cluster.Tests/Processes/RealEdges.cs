using System.Text.Json.Nodes;

namespace Actors.Cluster.Tests;

/// <summary>A delivery network under <c>actors up</c>, with the example origin: the control node n1, and edges in the regions eu and us.</summary>
/// <remarks>All edges have the same port for viewers. e1 is at 127.0.0.1, e2 at ::1, e3 at 127.0.0.3, and so on. The first half is in eu.</remarks>
internal sealed class RealEdges(RealUp up, int port, int count, HttpClient http)
{
    public RealUp Up => up;

    /// <summary>For viewers. The next ports are those of the origin, of TLS, a free one, and those for peers.</summary>
    public int Port => port;

    public string Origin => $"http://127.0.0.1:{port + 1}";
    public int TlsPort => port + 2;
    public int FreePort => port + 3;
    public IEnumerable<int> Edges => Enumerable.Range(1, count);

    /// <param name="settings">More HOCON.</param>
    /// <param name="members">Of the control group.</param>
    public static async Task WithAsync(
        ITestOutputHelper output, int count, string settings, Func<RealEdges, Scratch, Task> test, int members = 1)
    {
        using var files = new Scratch();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false, UseCookies = false, AllowAutoRedirect = false });
        var (port, edges) = (Ports.FreeInARow(4 + count), Enumerable.Range(1, count).ToList());
        await File.WriteAllLinesAsync(files.File("edges.conf"),
        [
            "actors { cluster = test, nodes.n1 = any, regions { eu = [n1], us = [] } }, akka.log-dead-letters = off",
            $$"""actors.edges { control = [n1], example-origin = {{port + 1}}, disk = 64 MiB, networks.us = ["198.51.100.0/24"] }""",
            .. edges.Select(n => $"actors.nodes.e{n} = any, actors.regions.{(n <= (count + 1) / 2 ? "eu" : "us")} += e{n}"),
            .. edges.Select(n => $$"""actors.edges.nodes.e{{n}} { viewers = "{{AddressOf(n)}}:{{port}}", tls = "{{AddressOf(n)}}:{{port + 2}}", peers = "127.0.0.1:{{port + 3 + n}}" }"""),
            .. Enumerable.Range(2, members - 1).Select(n => $"actors {{ nodes.n{n} = any, regions.eu += n{n}, edges.control += n{n} }}"),
            settings,
        ]);
        await RealUp.WithAsync(
            output, (up, folder) => test(new RealEdges(up, port, count, http), folder),
            config: files.File("edges.conf"), count: count + members);
    }

    public static string AddressOf(int edge) => edge == 2 ? "[::1]" : $"127.0.0.{edge}";

    /// <summary>Runs a command that must succeed, and returns its output.</summary>
    public async Task<string> RunAsync(params string[] arguments)
    {
        var result = await up.CommandAsync(arguments).SucceedsAsync();
        return result.Output.Trim();
    }

    /// <summary>Begins a new cluster on the same addresses. The edges keep their own state and their copies.</summary>
    public async Task ReplaceClusterAsync(Scratch folder)
    {
        List<string> nodes = ["n1", .. Edges.Select(edge => $"e{edge}")];
        foreach (var node in nodes)
            await RunAsync("stop", node);
        var data = nodes.SelectMany(node => new DirectoryInfo(folder.Path).GetDirectories(node, SearchOption.AllDirectories)).ToList();
        foreach (var entry in data.SelectMany(each => each.GetFileSystemInfos()).Where(entry => entry.Name != "edge"))
            Directory.Move(entry.FullName, folder.File(Path.GetRandomFileName()));
        await Task.WhenAll(nodes.Select(node => RunAsync("start", node)));
    }

    /// <summary>Sends a request to the HTTP API of n1.</summary>
    public async Task<JsonNode> PostAsync(string path, string body = "")
    {
        using var response = await http.PostAsync(up.Urls[^1] + path, new StringContent(body));
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonNode.Parse(text.Length > 0 ? text : "{}")!;
    }

    /// <summary>The content of a URL at an edge, or the status of another answer.</summary>
    public Task<string> GetAsync(int edge, string url, params (string Name, string Value)[] headers) =>
        GetAsync($"http://{AddressOf(edge)}:{port}{url[url.IndexOf('/', "http://".Length)..]}", [("Host", new Uri(url).Authority), .. headers]);

    public async Task<string> GetAsync(string url, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(url, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }));
        foreach (var (name, value) in headers)
            request.Headers.Add(name, value);
        using var response = await http.SendAsync(request);
        return response.IsSuccessStatusCode ? await response.Content.ReadAsStringAsync() : $"{(int)response.StatusCode}";
    }

    /// <summary>How often the example origin got each request.</summary>
    public async Task<Dictionary<string, int>> OriginRequestsAsync() => JsonNode.Parse(await GetAsync($"{Origin}/requests"))!.AsObject().ToDictionary(each => each.Key, each => (int)each.Value!);
}
