using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;
using Actors.Replication;

namespace Actors.Tests.NodeTests;

/// <summary><c>actors load</c> with files as people save them.</summary>
public sealed class LoadTests : CommandTest
{
    [Fact]
    public async Task Load_writes_every_line_as_a_key_with_its_number()
    {
        var file = FileOf("alpha\nbeta\n\ngamma\r\nA's/ü %\nlast without end");
        var (exitCode, output, _) = await LoadAsync("load", file);
        Assert.Equal(0, exitCode);
        Assert.Matches(@"^5 lines acknowledged in \d+\.\d s, \d+/s\n$", output);
        Assert.Equal("A's/ü %\t5\nalpha\t1\nbeta\t2\ngamma\t4\nlast without end\t6\n", (await RunAsync("scan")).Output);
        Assert.Empty(Node.Group.Tokens);
    }

    [Fact, Gate]
    public async Task Load_sends_a_line_again_until_it_is_acknowledged()
    {
        foreach (var outcome in (Outcome[])[Outcome.Overloaded, Outcome.Unavailable, Outcome.Unknown])
            Node.Group.Canned.Enqueue(new GroupReply(outcome, default, 0, TimeSpan.Zero, "not now"));
        Assert.Equal(0, (await LoadAsync("load", FileOf("a\nb\nc\n"), "--parallel", "1")).ExitCode);
        Assert.Equal(3, Node.Group.Index);
    }

    [Theory, Gate]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Lines_with_one_key_keep_their_order_whether_or_not_the_node_knows_requests_with_many_puts(bool knows)
    {
        const int Lines = 600;
        var methods = new ConcurrentQueue<string>();
        await using var node = await NodeServer.StartAsync(onRequest: request =>
        {
            methods.Enqueue(request.Method);
            if (!knows)
                request.Path = request.Path.Value!.Replace("/puts", "/unknown");
        });
        for (var i = 0; i < 10; i++)
            node.Group.Canned.Enqueue(new GroupReply(Outcome.Unknown, default, 0, TimeSpan.Zero, "no answer"));
        var file = FileOf(string.Join('\n', Enumerable.Range(0, Lines).Select(i => $"k{i / 3 % 50}")));

        Assert.StartsWith($"{Lines} lines acknowledged", (await LoadAsync("load", file, "--at", node.Url)).Output);

        Assert.Equal(Lines, node.Group.Index);
        Assert.Equal(knows ? 0 : Lines + 10, methods.Count(method => method == "PUT"));
        Assert.InRange(methods.Count(method => method == "POST"), 1, knows ? Lines / 2 : 4);
        var changes = (await RunAsync("watch", "k", "--after", "0", "--count", $"{Lines}", "--at", node.Url)).Output.TrimEnd().Split('\n');
        var keys = changes.Select(change => change.Split('\t')).ToLookup(change => change[^2], change => change[^1].PadLeft(3, '0'));
        Assert.Equal(50, keys.Count);
        Assert.All(keys, numbers => Assert.Equal(numbers.Order(), numbers));
    }

    [Fact]
    public async Task An_answer_without_outcomes_acknowledges_no_line()
    {
        using var server = new CannedServer("200 OK");
        var (exitCode, _, error) = await LoadAsync("load", FileOf("a\n"), "--retry-for", "0", "--at", $"http://{server.Host}");
        Assert.Equal((3, "line 1: the answer does not come from an actors node: check --at\n"), (exitCode, error));
    }

    [Fact]
    public async Task Load_counts_refused_lines_and_continues()
    {
        var (exitCode, output, error) = await LoadAsync("load", FileOf($"a\n{new string('x', 1025)}\nb\n"));
        Assert.Equal(1, exitCode);
        Assert.Contains("2 lines acknowledged", output);
        Assert.Contains("; 1 refused", output);
        Assert.StartsWith("line 2: ", error);
    }

    [Fact]
    public async Task Load_stops_and_says_so_when_a_line_is_not_acknowledged()
    {
        for (var i = 0; i < 100; i++)
            Node.Group.Canned.Enqueue(new GroupReply(Outcome.Unavailable, default, 0, TimeSpan.Zero, "no primary"));
        var (exitCode, output, error) = await LoadAsync("load", FileOf(string.Join('\n', Enumerable.Range(0, 1000))), "--retry-for", "0", "--parallel", "4");
        Assert.Equal(3, exitCode);
        Assert.Matches("^[0-9]+ lines acknowledged .* not acknowledged, and the lines after them not sent\n$", output);
        Assert.Contains("no primary (not applied)", error);
        Assert.True(Node.Group.Submitted < 100);
    }

    [Theory, Gate]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    [InlineData("utf-32")]
    [InlineData("utf-32BE")]
    public async Task A_byte_order_mark_selects_the_encoding_and_is_not_part_of_a_key(string name)
    {
        var encoding = Encoding.GetEncoding(name);
        Assert.Equal(0, (await LoadAsync("load", FileOf([.. encoding.GetPreamble(), .. encoding.GetBytes("grüße\r\n二\r\n")]))).ExitCode);
        Assert.Equal("grüße\t1\n二\t2\n", (await RunAsync("scan")).Output);
    }

    [Fact]
    public async Task Blank_lines_are_skipped_and_outer_spaces_are_reported()
    {
        var (exitCode, _, error) = await LoadAsync("load", FileOf("a\n \t\n\uFEFFjoined\n b\nc \n"));
        Assert.Equal((0, "note: 2 lines have spaces at their beginning or end, which are now part of the keys; the first is line 4\n"), (exitCode, error));
        Assert.Equal(" b\na\nc \njoined\n", (await RunAsync("scan", "--keys")).Output);
    }

    [Fact]
    public async Task Standard_input_is_read_for_a_dash()
    {
        Assert.Equal(0, (await LoadAsync(["load", "-", "--at", Node.Url], new MemoryStream("mac1\rmac2\r"u8.ToArray()))).ExitCode);
        Assert.Equal("mac1\t1\nmac2\t2\n", (await RunAsync("scan")).Output);
    }

    [Fact]
    public async Task A_line_that_is_not_UTF_8_is_refused_until_the_encoding_is_named()
    {
        var file = FileOf([(byte)'G', (byte)'r', 0xFC, 0xDF, (byte)'e', (byte)'\n', (byte)'x']);
        var (exitCode, output, error) = await LoadAsync("load", file);
        const string Refusal = "line 1: 'Gr\uFFFD\uFFFDe' has an unreadable letter: name the encoding of the file, such as "
            + "--encoding windows-1252, or load the bytes unchanged with --encoding bytes\n";
        Assert.Equal((1, Refusal), (exitCode, error));
        Assert.StartsWith("1 lines acknowledged", output);
        Assert.Equal(0, (await LoadAsync("load", file, "--encoding", "windows-1252")).ExitCode);
        Assert.Equal("Grüße\nx\n", (await RunAsync("scan", "--keys")).Output);
        Assert.Equal(0, (await LoadAsync("load", file, "--encoding", "bytes")).ExitCode);
        Assert.Equal("Grüße\nbase64:R3L832U=\nx\n", (await RunAsync("scan", "--keys")).Output);
        Assert.Equal((2, "", "--encoding 'klingon' is not a known encoding: write for example utf-16 or windows-1252\n"), await LoadAsync("load", file, "--encoding", "klingon"));
    }

    [Fact]
    public async Task UTF_16_without_a_mark_is_refused_and_can_be_selected()
    {
        var file = FileOf(Encoding.Unicode.GetBytes("one\ntwo\n"));
        var (exitCode, _, error) = await LoadAsync("load", file);
        Assert.Equal(1, exitCode);
        Assert.StartsWith("line 1: the line contains a byte 0, which a key cannot have: if the file is UTF-16, add --encoding utf-16\n", error);
        Assert.Equal(0, (await LoadAsync("load", file, "--encoding", "utf-16")).ExitCode);
        Assert.Equal("one\ntwo\n", (await RunAsync("scan", "--keys")).Output);
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public async Task A_last_letter_that_is_cut_off_is_refused(string name)
    {
        var encoding = Encoding.GetEncoding(name);
        var (exitCode, _, error) = await LoadAsync("load", FileOf([.. encoding.GetPreamble(), .. encoding.GetBytes("a\nbü")[..^1]]));
        Assert.Equal(1, exitCode);
        Assert.StartsWith("line 2: 'b\uFFFD' has an unreadable letter", error);
    }

    [Fact, Gate]
    public async Task A_line_is_sent_again_only_after_the_pause_that_the_node_asks_for()
    {
        Node.Group.Canned.Enqueue(new GroupReply(Outcome.Overloaded, default, 0, TimeSpan.Zero, "not now"));
        var clock = Stopwatch.StartNew();
        Assert.Equal(0, (await LoadAsync("load", FileOf("a\n"))).ExitCode);
        Assert.True(clock.Elapsed >= TimeSpan.FromSeconds(1), $"sent again after {clock.Elapsed}: the node asked for a second");
    }

    [Fact]
    public async Task Load_stops_when_a_node_asks_for_a_pause_longer_than_retry_for()
    {
        using var server = new CannedServer("503 Service Unavailable\r\nRetry-After: 3600");
        var (exitCode, _, error) = await LoadAsync("load", FileOf("a\n"), "--at", $"http://{server.Host}");
        Assert.Equal((3, "line 1: the answer was 503; the node asked for a pause of 3600 s, which is longer than --retry-for\n"), (exitCode, error));
    }

    [SkippableFact, Gate]
    public async Task A_line_without_an_end_is_refused()
    {
        Needs.Unix("for /dev/zero");
        var (exitCode, _, error) = await LoadAsync("load", "/dev/zero");
        Assert.Equal((2, "a line is longer than 16 MiB: load a text file\n"), (exitCode, error));
    }

    [Fact, Gate]
    public async Task The_output_of_scan_can_be_loaded_again_with_any_keys()
    {
        string[] keys =
        [
            "base64:eA==", "a\\b", "tab\there", "two\nlines\r", "\u001b[31mred\u0007", "\u202eabc",
            "\uFEFFmark", "\uFFFD", "👩‍👧 ß",
        ];
        foreach (var key in keys)
            Assert.Equal(0, (await RunAsync("put", key, "x")).ExitCode);
        await Node.PutAsync("%FF%FE", "x");
        var printed = (await RunAsync("scan", "--keys")).Output;
        await using var other = await NodeServer.StartAsync();
        Assert.Equal(0, (await LoadAsync("load", FileOf(printed), "--escaped", "--at", other.Url)).ExitCode);
        Assert.Equal(printed, (await RunAsync("scan", "--keys", "--at", other.Url)).Output);
        foreach (var key in keys)
            Assert.Equal(0, (await RunAsync("get", key, "--at", other.Url)).ExitCode);
    }

    private Task<(int ExitCode, string Output, string Error)> LoadAsync(params string[] arguments) => LoadAsync([.. arguments, .. arguments.Contains("--at") ? [] : (string[])["--at", Node.Url]], null);

    /// <summary>Runs a load. Without the lines about its progress, which come when it takes longer than 2 s.</summary>
    private async Task<(int ExitCode, string Output, string Error)> LoadAsync(string[] arguments, Stream? input)
    {
        var (exitCode, output, error) = await RunAsync(arguments, input);
        return (exitCode, output, Regex.Replace(error, @"^\d+ lines acknowledged, \d+/s\n", "", RegexOptions.Multiline));
    }
}
