using System.Globalization;
using System.Text.Json;

namespace Actors.Cluster.Tests;

/// <summary>A node in a container with little memory.</summary>
[Gate]
public sealed class SmallHeapTests : IDisposable
{
    private const int HeapBytes = 96 << 20;
    private const int Writes = 2 * HeapBytes / ValueBytes;
    private const int ValueBytes = 60_000;

    private readonly Scratch _scratch = new();
    private readonly int _port = Ports.FreeInARow(2);

    public void Dispose() => _scratch.Dispose();

    [LongFact]
    public async Task With_default_settings_a_key_can_be_overwritten_with_twice_the_bytes_of_the_heap()
    {
        using var node = Started("");
        Assert.Equal(Writes, await WriteAsync(node, _ => "one"));
    }

    [Fact]
    public Task A_node_with_a_full_heap_ends_with_a_line_that_names_the_setting() => FillUntilEndAsync();

    [SkippableFact]
    public Task A_node_with_a_full_heap_also_ends_as_process_1_of_a_container()
    {
        Needs.RequireOnLinux(Environment.IsPrivilegedProcess && Needs.HasGnuTools, "root and unshare(1), to make a PID namespace");
        return FillUntilEndAsync("unshare", "--pid", "--fork", "--kill-child", "--mount-proc");
    }

    [Fact]
    public async Task A_node_survives_bulk_writers_whose_bodies_are_larger_than_its_heap()
    {
        using var node = Started("");
        await WriteAsync(node, _ => "", writes: 0);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var url = FormattableString.Invariant($"http://127.0.0.1:{_port + 1}/v1/groups/default/puts");
        var puts = Enumerable.Range(0, 15).Select(i => new { key = $"key{i}", value = new string('x', ValueBytes) });
        var body = JsonSerializer.SerializeToUtf8Bytes(new { puts });

        var answers = await Task.WhenAll(Enumerable.Range(0, 150).Select(_ => http.PostAsync(url, new ByteArrayContent(body))));

        await Assert.AllAsync(answers, async answer =>
        {
            var text = await answer.Content.ReadAsStringAsync();
            Assert.True((int)answer.StatusCode is 200 or 429 || text.Contains("puts-failed", StringComparison.Ordinal), text);
        });
        Assert.Contains(answers, answer => answer.IsSuccessStatusCode);
        Assert.Equal(1, await WriteAsync(node, _ => "after", writes: 1));
    }

    private async Task FillUntilEndAsync(params string[] launcher)
    {
        using var node = Started("actors.groups.default { durability = memory, commit = one, reads = stale }", launcher);
        Assert.InRange(await WriteAsync(node, i => $"key{i}"), 1, Writes - 1);
        await node.EndAsync(TimeSpan.FromSeconds(30));
        Assert.Contains("has run out of memory with a heap of 96 MiB", node.Log, StringComparison.Ordinal);
    }

    private async Task<int> WriteAsync(LoggedProcess node, Func<int, string> key, int writes = Writes)
    {
        using var http = new HttpNode(FormattableString.Invariant($"http://127.0.0.1:{_port + 1}"), networkNamespace: null);
        await RealCluster.UntilAsync("a first write", async () =>
        {
            Assert.True(node.IsRunning, node.Log);
            return await http.PutAsync("first", "") is { Status: 204 } put ? put : null;
        });
        var (count, value) = (0, new string('x', ValueBytes));
        while (count < writes && (await http.PutAsync(key(count), value)).Status == 204)
            count++;
        return count;
    }

    private LoggedProcess Started(string settings, params string[] launcher)
    {
        var file = _scratch.File("n1.conf");
        File.WriteAllText(file, FormattableString.Invariant($$"""
            actors { cluster = demo, node = n1, data-directory = "{{_scratch.File("n1").Escaped()}}", http.port = {{_port + 1}} }
            actors.nodes.n1 = "127.0.0.1:{{_port}}"
            actors.groups.default {}
            {{settings}}
            """));
        string[] commandLine = [.. launcher, .. NodeProgram.Built, "node", "--supervised", "--config", file];
        var node = new LoggedProcess(commandLine, _scratch.File("n1.log"), _scratch.Path);
        node.Variables["DOTNET_GCHeapHardLimit"] = HeapBytes.ToString("x", CultureInfo.InvariantCulture);
        node.Start();
        return node;
    }
}
