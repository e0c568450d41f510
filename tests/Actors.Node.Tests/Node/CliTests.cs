using System.Net;
using System.Net.Sockets;
using Actors.Hosting.Http;
using Actors.Membership;
using Actors.Node.Commands;
using Actors.Replication;

namespace Actors.Tests.NodeTests;

public sealed class CliTests : CommandTest
{
    [Fact]
    public async Task Put_prints_the_revision_and_get_the_value_and_nothing_else()
    {
        Assert.Equal((0, "1\n", ""), await RunAsync("put", "greeting", "hello"));
        Assert.Equal((0, "hello", ""), await RunAsync("get", "greeting"));
    }

    [Fact]
    public async Task Get_of_a_missing_key_is_exit_code_1_with_one_line_on_standard_error() =>
        Assert.Equal((1, "", "there is no such key\n"), await RunAsync("get", "nothing"));

    [Fact]
    public async Task A_value_is_printed_with_an_end_of_line_only_to_a_person()
    {
        await RunAsync("put", "a", "x");
        var (exitCode, output, _) = await RunAsync(["get", "a", "--at", Node.Url], interactive: true);
        Assert.Equal((0, "x\n"), (exitCode, output));
    }

    [Theory, Gate]
    [InlineData("..")]
    [InlineData("a/../b")]
    [InlineData("/")]
    [InlineData("a b?c=d&e#f%2F")]
    [InlineData("grüße 👋")]
    [InlineData("@file")]
    public async Task Any_text_can_be_a_key_and_a_value(string text)
    {
        Assert.Equal(0, (await RunAsync("put", text, text)).ExitCode);
        Assert.Equal((0, text, ""), await RunAsync("get", text));
    }

    [Fact]
    public async Task A_value_may_begin_with_a_dash_and_come_from_standard_input()
    {
        Assert.Equal(0, (await RunAsync("put", "a", "-5")).ExitCode);
        Assert.Equal("-5", (await RunAsync("get", "a")).Output);
        Assert.Equal(0, (await RunAsync("put", "--at", Node.Url, "--", "--key", "--value")).ExitCode);
        Assert.Equal("--value", (await RunAsync("get", "--at", Node.Url, "--", "--key")).Output);
        var binary = new byte[] { 0, 0xFF, 10 };
        Assert.Equal(0, (await RunAsync(["put", "a", "-", "--at", Node.Url], input: new MemoryStream(binary))).ExitCode);
        using var terminal = new TestTerminal(Folder);
        await Cli.RunAsync(terminal.Terminal, "get", "a", "--at", Node.Url);
        Assert.Equal(binary, terminal.OutputBytes);
    }

    [Fact]
    public async Task Put_takes_a_condition()
    {
        Assert.Equal((0, "1\n", ""), await RunAsync("put", "a", "x", "--if-missing"));
        Assert.Equal((1, "", "the key is at revision 1\n"), await RunAsync("put", "a", "y", "--if-missing"));
        Assert.Equal((1, "", "the key is at revision 1\n"), await RunAsync("put", "a", "y", "--if-revision", "7"));
        Assert.Equal(0, (await RunAsync("put", "a", "y", "--if-revision", "1")).ExitCode);
        Assert.Equal(2, (await RunAsync("put", "a", "y", "--if-revision", "1", "--if-missing")).ExitCode);
        Assert.Equal(2, (await RunAsync("put", "a", "y", "--if-revision", "0")).ExitCode);
        Assert.Equal(2, (await RunAsync("put", "a", "y", "--if-revision", "-3")).ExitCode);
    }

    [Fact]
    public async Task Stale_reads_say_their_index_and_age_on_standard_error()
    {
        await RunAsync("put", "a", "x");
        Assert.Equal((0, "x", "index 1, at most 12 ms old\n"), await RunAsync("get", "a", "--stale"));
        Assert.Equal(
            (0, "x", "index 1, at most 0 ms old\n"), await RunAsync("get", "a", "--stale", "--at-least", "1", "--max-age-ms", "11"));
    }

    [Fact]
    public async Task Delete_cas_and_incr_say_by_their_exit_code_what_happened()
    {
        await RunAsync("put", "a", "one");
        Assert.Equal((1, "", "the key is at revision 1; its value is 'one'\n"), await RunAsync("cas", "a", "two", "three"));
        Assert.Equal((0, "3\n", ""), await RunAsync("cas", "a", "one", "two"));
        Assert.Equal((0, "1\n", ""), await RunAsync("incr", "n"));
        Assert.Equal((0, "-41\n", ""), await RunAsync("incr", "n", "--by", "-42"));
        Assert.Equal(1, (await RunAsync("incr", "a")).ExitCode);
        Assert.Equal((0, "", ""), await RunAsync("delete", "a"));
        Assert.Equal(1, (await RunAsync("delete", "a")).ExitCode);
    }

    [Fact, Gate]
    public async Task Scan_prints_a_line_for_each_key_through_all_pages()
    {
        for (var i = 0; i < 1005; i++)
            await Node.PutAsync($"k{i:0000}", $"{i}");
        var (exitCode, output, _) = await RunAsync("scan", "k");
        var lines = output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal((0, 1005, "k0000\t0", "k1004\t1004"), (exitCode, lines.Length, lines[0], lines[^1]));
        Assert.Equal("k0003\nk0004\n", (await RunAsync("scan", "k", "--after", "k0002", "--limit", "2", "--keys")).Output);
        Assert.Equal((0, "", ""), await RunAsync("scan", "other"));
    }

    [Fact]
    public async Task Scan_prints_one_line_for_each_entry_even_with_line_breaks_in_it()
    {
        await Node.PutAsync("a%0Ab", "tab\there\\\r");
        await Node.PutAsync("%FF", "x");
        Assert.Equal("a\\nb\ttab\\there\\\\\\r\nbase64:/w==\tx\n", (await RunAsync("scan")).Output);
        Assert.Equal("{\"keyBase64\":\"/w==\",\"revision\":2,\"value\":\"x\"}\n", (await RunAsync("scan", "--json", "--after", "b")).Output);
    }

    [Fact]
    public async Task Watch_prints_changes_and_ends_after_the_count()
    {
        foreach (var value in (string[])["1", "2"])
            await Node.PutAsync("a", value);
        await Node.SendAsync(HttpMethod.Delete, "/v1/groups/default/keys/a");
        Assert.Equal((0, "2\tput\ta\t2\n3\tdelete\ta\n", ""), await RunAsync("watch", "a", "--after", "1", "--count", "2"));
    }

    [Fact]
    public async Task Watch_continues_where_it_was_after_a_broken_connection()
    {
        await Node.PutAsync("a", "1");
        using var terminal = new TestTerminal(Folder);
        var watch = Cli.RunAsync(terminal.Terminal, "watch", "--after", "0", "--count", "2", "--at", Node.Url);
        await terminal.OutputAsync("1\tput\ta\t1\n");
        Node.Group.EndWatches();
        await Node.PutAsync("a", "2");
        Assert.Equal(0, await watch.WaitAsync(TimeSpan.FromSeconds(5)));
        Assert.Equal("1\tput\ta\t1\n2\tput\ta\t2\n", terminal.Output);
    }

    [Fact]
    public async Task Watch_from_a_revision_that_is_no_longer_kept_is_an_error()
    {
        Node.Group.Compacted = 5;
        var (exitCode, _, error) = await RunAsync("watch", "--after", "1");
        Assert.Equal(1, exitCode);
        Assert.Contains("no longer held", error);
    }

    [Fact]
    public async Task Status_prints_a_table_or_the_document()
    {
        Node.Replication.Status.Add(new ReplicaStatus(
            new GroupId("default"), new NodeId("n1"), ReplicaRole.Primary, new Epoch(3), 9, 9, 10, new NodeId("n1"), [new NodeId("n1"), new NodeId("n2")], [], "", new Dictionary<string, string>()));
        var (exitCode, output, _) = await RunAsync("status");
        var lines = output.Split('\n');
        Assert.Equal(0, exitCode);
        Assert.Equal(["group", "node", "pid", "role", "epoch", "commit", "last", "http"], lines[0].Split(' ', StringSplitOptions.RemoveEmptyEntries));
        Assert.Equal(["default", "n1", $"{Environment.ProcessId}", "primary", "3", "9", "10", "http://127.0.0.1:8081"], lines[1].Split(' ', StringSplitOptions.RemoveEmptyEntries));
        Assert.Equal(["default", "n2", "-", "unreachable", "0", "0", "0"], lines[2].Split(' ', StringSplitOptions.RemoveEmptyEntries));
        Assert.StartsWith("{\"nodes\":[{\"name\":\"n1\"", (await RunAsync("status", "--json")).Output);
    }

    [Fact]
    public async Task Status_shows_only_the_group_that_is_named()
    {
        Assert.Equal((await RunAsync("status")).Output, (await RunAsync("status", "--group", "default")).Output);
        var (exitCode, output, error) = await RunAsync("status", "--group", "orders");
        Assert.Equal((2, ""), (exitCode, output));
        Assert.Contains("orders", error);
    }

    [Fact]
    public async Task Join_and_remove_print_their_result()
    {
        Node.Replication.Status.Add(new ReplicaStatus(
            new GroupId("default"), new NodeId("n3"), ReplicaRole.Backup, new Epoch(3), 9, 9, 10, new NodeId("n1"), [new NodeId("n1"), new NodeId("n3")], [], "", new Dictionary<string, string>()));
        Assert.Equal((0, "", "n3 is a member of the group now\n"), await RunAsync("join", "n3"));
        Assert.Equal((0, "", "n3 does not belong to the group any more\n"), await RunAsync("remove", "n3"));
        Assert.Equal([(new NodeId("n3"), true), (new NodeId("n3"), false)], Node.Replication.Changes);
        Node.Replication.TransferReply = "n1 is the last member of group 'default'";
        Assert.Equal((1, "", "n1 is the last member of group 'default'\n"), await RunAsync("remove", "n1"));
    }

    [Fact]
    public async Task Transfer_prints_its_result()
    {
        Assert.Equal((0, "", "n2 is the primary now\n"), await RunAsync("transfer", "n2"));
        Node.Replication.TransferReply = "n3 is not a member";
        Assert.Equal((1, "", "n3 is not a member\n"), await RunAsync("transfer", "n3"));
    }

    [Theory, Gate]
    [InlineData(Outcome.Unavailable, 3, "the reason (not applied)\n")]
    [InlineData(Outcome.Overloaded, 3, "the reason (not applied)\n")]
    [InlineData(Outcome.Unknown, 3, "the reason (unknown whether it was applied)\n")]
    [InlineData(Outcome.TokenReused, 2, "the reason (unknown whether it was applied)\n")]
    [InlineData(Outcome.TooLarge, 2, "the reason\n")]
    [InlineData(Outcome.Failed, 1, "the reason\n")]
    public async Task A_failed_write_says_whether_it_was_applied(Outcome outcome, int exitCode, string error)
    {
        Node.Group.Canned.Enqueue(new GroupReply(outcome, default, 0, TimeSpan.Zero, "the reason"));
        Assert.Equal((exitCode, "", error), await RunAsync("put", "a", "x"));
    }

    [Fact]
    public async Task A_node_that_is_down_is_named_in_one_line()
    {
        var url = UnusedUrl();
        var (exitCode, output, error) = await RunAsync(["get", "a", "--at", url]);
        Assert.Equal((3, ""), (exitCode, output));
        Assert.StartsWith($"no node answers at {url}: ", error);
        Assert.Equal(1, error.Count(c => c == '\n'));
    }

    [Fact]
    public async Task The_first_of_several_nodes_that_answers_is_used_and_a_write_carries_a_token()
    {
        Assert.Equal((0, "1\n", ""), await RunAsync(["put", "a", "x", "--at", $"{UnusedUrl()},{Node.Url}"]));
        Assert.Single(Node.Group.Tokens);
        await RunAsync("put", "a", "y");
        Assert.Single(Node.Group.Tokens);
    }

    [Fact]
    public async Task Without_room_for_another_token_a_write_is_sent_once_without_one()
    {
        for (var i = 0; i < 2; i++)
            Node.Group.Canned.Enqueue(new GroupReply(Outcome.Overloaded, default, 0, TimeSpan.Zero, "the table of tokens is full"));
        Assert.Equal((0, "1\n", ""), await RunAsync(["put", "a", "x", "--at", $"{Node.Url},{Node.Url}"]));
        Assert.Empty(Node.Group.Tokens);
    }

    [Fact]
    public async Task A_node_that_knows_no_primary_is_skipped()
    {
        await using var other = await NodeServer.StartAsync();
        Node.Group.Canned.Enqueue(new GroupReply(Outcome.Unavailable, default, 0, TimeSpan.Zero, "no primary"));
        Assert.Equal(0, (await RunAsync(["put", "a", "x", "--at", $"{Node.Url},{other.Url}"])).ExitCode);
        Assert.Equal((0, 1), (Node.Group.Index, other.Group.Index));
    }

    [Fact, Gate]
    public async Task Without_an_answer_the_result_of_a_write_is_unknown_unless_it_can_be_repeated()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var url = $"http://127.0.0.1:{((IPEndPoint)silent.LocalEndpoint).Port}";
        Assert.Equal((3, "", $"{url}: no answer within 1 s (unknown whether it was applied)\n"), await RunAsync(["put", "a", "x", "--at", url, "--timeout", "1"]));
        Assert.Equal(0, (await RunAsync(["put", "a", "x", "--at", $"{url},{Node.Url}", "--timeout", "3"])).ExitCode);    // long enough for the second node on a busy machine
        Assert.Equal(3, (await RunAsync(["get", "a", "--at", url, "--timeout", "1"])).ExitCode);
    }

    [Theory, Gate]
    [InlineData(Outcome.Unavailable)]
    [InlineData(Outcome.Overloaded)]
    public async Task A_write_without_an_answer_stays_unknown_when_a_second_node_refuses_it(Outcome second)
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var url = $"http://127.0.0.1:{((IPEndPoint)silent.LocalEndpoint).Port}";
        Node.Group.Canned.Enqueue(new GroupReply(second, default, 0, TimeSpan.Zero, "not here"));
        Assert.Equal((3, "", $"{url}: no answer within 1 s (unknown whether it was applied)\n"), await RunAsync(["put", "a", "x", "--at", $"{url},{Node.Url}", "--timeout", "1"]));
    }

    [Fact]
    public void Without_an_address_the_other_nodes_of_a_running_cluster_are_asked_too()
    {
        Running(new RunNode("n1", 0, "http://127.0.0.1:8081", "killed"), new RunNode("n2", 1, Node.Url, ""));
        using var terminal = new TestTerminal(Folder);
        var nodes = ClientCommand.Nodes(terminal.Terminal, null);
        Assert.Equal(["http://127.0.0.1:8081", Node.Url], nodes.Select(node => node.OriginalString));
    }

    [Fact]
    public async Task The_help_begins_with_five_commands_for_a_newcomer_and_has_each_command_once()
    {
        var sections = (await RunAsync([])).Output.ReplaceLineEndings("\n").Split("\n\n")[2..^2]
            .Select(section => section.Split('\n')[1..].Select(line => line.Trim().Split(' ')[0]).ToList()).ToList();

        Assert.Equal(["up", "status", "put", "get", "kill"], sections[0]);
        var all = Cli.Root(new Terminal(Stream.Null, Stream.Null, TextWriter.Null, isInteractive: false)).Subcommands;
        Assert.Equal(all.Select(command => command.Name).Order(), sections.SelectMany(names => names).Order());
    }

    [Fact]
    public async Task Without_arguments_the_help_has_examples()
    {
        var (exitCode, output, _) = await RunAsync([]);
        Assert.Equal(0, exitCode);
        Assert.Contains("actors put greeting hello", output);
        Assert.Equal(output, (await RunAsync(["--help"])).Output);
        Assert.DoesNotContain("Examples:", (await RunAsync(["put", "--help"])).Output);
    }

    [Theory]
    [InlineData("nonsense")]
    [InlineData("get")]
    [InlineData("get a b")]
    [InlineData("put a")]
    [InlineData("put a b --what")]
    [InlineData("incr a --by x")]
    [InlineData("incr a --by")]
    [InlineData("scan --limit 0")]
    [InlineData("scan --limit x")]
    [InlineData("get a --timeout 0")]
    [InlineData("get a --timeout -1")]
    [InlineData("get a --timeout x")]
    [InlineData("get a --at nonsense")]
    [InlineData("get a --at http://127.0.0.1:8081/v1")]
    [InlineData("get a --at ,")]
    [InlineData("load")]
    [InlineData("load /no/such/file")]
    [InlineData("load / --parallel 0")]
    [InlineData("load /")]
    [InlineData("watch --after x")]
    [InlineData("kill")]
    public async Task A_wrong_command_line_gives_exit_code_2_and_one_line(string line)
    {
        var (exitCode, output, error) = await RunAsync(line.Split(' '));
        Assert.Equal((2, ""), (exitCode, output));
        Assert.Equal(1, error.Count(c => c == '\n'));
    }

    [Theory]
    [InlineData("nodes", "decommission")]
    [InlineData("projections", "pause")]
    [InlineData("balance", "drain")]
    [InlineData("shards", "merge")]
    public async Task The_address_of_a_node_also_counts_before_the_verb(string command, string verb)
    {
        var stopped = $"127.0.0.1:{Ports.Free(1)[0]}";
        var (_, _, error) = await TestTerminal.RunAsync(command, "--at", $"http://{stopped}", "--timeout", "0.2", verb, "a");
        Assert.Contains(stopped, error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("pt a b", "'pt' is not a command here: did you mean put? See: actors --help")]
    [InlineData("group crate x", "'crate' is not a command here: did you mean create? See: actors group --help")]
    [InlineData("put a b --if-mising", "'--if-mising' is not an option here: did you mean --if-missing? See: actors put --help")]
    [InlineData("--timeout 3 get a", "'--timeout' must come after the command: write actors get ... --timeout. See: actors get --help")]
    [InlineData("get a --at 127.0.0.1:8081", "--at: '127.0.0.1:8081' is not the base URL of a node: write http://127.0.0.1:8081")]
    [InlineData("get a --at localhost:8081", "--at: 'localhost:8081' is not the base URL of a node: write http://localhost:8081")]
    [InlineData("get a --at https://[::1]:8081/v1", "--at: 'https://[::1]:8081/v1' is not the base URL of a node: write https://[::1]:8081")]
    [InlineData("get a --at ftp", "--at: 'ftp' is not the base URL of a node: write such as http://127.0.0.1:8081")]
    [InlineData("up --host http://127.0.0.1", "--host 'http://127.0.0.1' is not an address of this machine: write for example 127.0.0.1, without http:// and port. See: actors up --help")]
    [InlineData("put greeting hello world", "'world' is one argument too many: a text with spaces needs quotes. See: actors put --help")]
    [InlineData("help", "'help' is not a command here: did you mean --help? See: actors --help")]
    [InlineData("backup ", "the name of a file or folder is empty")]
    [InlineData("load ", "the name of a file or folder is empty")]
    [InlineData("up --data ", "the name of a file or folder is empty")]
    [InlineData("get a --group ", "--group is empty: give the name of a group, such as default")]
    [InlineData("get a --token ä", "--token or ACTORS_TOKEN is not a token: it contains a space or a character outside ASCII")]
    public async Task An_error_says_what_would_be_right(string line, string error) => Assert.Equal((2, "", error + "\n"), await RunAsync(line.Split(' ')));

    [SkippableTheory]
    [InlineData("load /tmp", "/tmp is a folder: name a file")]
    [InlineData("restore /tmp", "/tmp is a folder: name a file")]
    [InlineData("backup /tmp", "/tmp is a folder: name a file in it")]
    [InlineData("backup /no/such/file", "/no/such/file: the folder /no/such does not exist")]
    [InlineData("get a --certs /etc/passwd", "/etc/passwd is a file: name a folder")]
    [InlineData("up --config /tmp", "/tmp is a folder: name a file")]
    [InlineData("node --config /tmp", "/tmp is a folder: name a file")]
    [InlineData("repair --config /tmp", "/tmp is a folder: name a file")]
    [InlineData("repair --data /no/such", "/no/such has no data of a node: name the node's actors.data-directory")]
    [InlineData("certs new /etc/passwd", "/etc/passwd is a file: name a folder")]
    [InlineData("up --data /etc/passwd", "/etc/passwd is a file: name a folder")]
    [InlineData("get a --certs /tmp", "/tmp/trusted.pem: the certificates to trust cannot be read: Could not find file '/tmp/trusted.pem'.")]
    public Task An_error_about_a_path_says_what_would_be_right(string line, string error)
    {
        Needs.Unix("for /tmp and /etc/passwd");
        return An_error_says_what_would_be_right(line, error);
    }

    [Fact]
    public async Task A_key_that_is_too_long_is_not_sent() =>
        Assert.Equal((2, "", "key of 100000 bytes is over the limit of 1024 bytes\n"), await RunAsync("get", new string('k', 100_000)));

    [Fact]
    public async Task A_token_may_end_with_a_line_feed()
    {
        await RunAsync("put", "a", "x");
        Assert.Equal((0, "x", ""), await RunAsync("get", "a", "--token", "0123456789abcdef\r\n"));
    }

    [Fact]
    public async Task Http_to_a_node_with_TLS_says_so_and_that_nothing_was_applied()
    {
        using var server = new CannedServer("200 OK", hasTls: true);
        Assert.Equal((3, "", $"no node answers at http://{server.Host}: the node uses TLS: write https://{server.Host}\n"), await RunAsync(["put", "a", "x", "--at", $"http://{server.Host}"]));
    }

    [Fact]
    public async Task The_answer_of_another_server_is_an_error()
    {
        foreach (var line in (string[])["status", "scan", "watch", "verify", "group list", "group show"])
        {
            using var server = new CannedServer("200 OK");
            Assert.Equal((3, "", "the answer does not come from an actors node: check --at\n"), await RunAsync([.. line.Split(' '), "--at", $"http://{server.Host}"]));
        }
    }

    [Fact]
    public async Task An_error_in_a_subcommand_names_the_help_of_both_commands() =>
        Assert.EndsWith(" See: actors group create --help\n", (await RunAsync(["group", "create"])).Error, StringComparison.Ordinal);

    [Fact]
    public async Task Show_uses_the_default_group_unless_another_one_is_named() =>
        Assert.StartsWith("default: primary-backup, configured\n", (await RunAsync("group", "show")).Output, StringComparison.Ordinal);

    [Theory]
    [InlineData("get a --group other", "there is no group 'other': there are default\n")]
    [InlineData("get a --group ../x", "there is no group '..%2Fx': there are default\n")]
    public async Task An_unknown_group_gives_exit_code_2(string line, string error) =>
        Assert.Equal((2, "", error), await RunAsync([.. line.Split(' '), "--at", Node.Url]));

    [Fact]
    public async Task An_empty_key_gives_exit_code_2() => Assert.Equal((2, "", "the key is empty\n"), await RunAsync("get", ""));

    [Fact]
    public async Task Kill_and_start_need_a_running_cluster_of_this_user()
    {
        foreach (var command in (string[])["kill", "start"])
        {
            var (exitCode, _, error) = await RunAsync(command, "n1");
            Assert.Equal((3, $"none of your 'actors up' clusters serves {Node.Url}\n"), (exitCode, error));
        }
    }

    [Fact]
    public async Task Kill_and_start_name_the_existing_nodes()
    {
        Running(new RunNode("n1", 0, Node.Url, "killed"), new RunNode("n2", 4711, "http://127.0.0.1:1", ""));
        Assert.Equal((2, "", "there is no node 'n3': there are n1, n2\n"), await RunAsync("kill", "n3"));
        Assert.Equal((1, "", "n1 is not running (killed)\n"), await RunAsync("kill", "n1"));
        Assert.Equal((1, "", "n2 is already running (pid 4711)\n"), await RunAsync("start", "n2"));
    }

    [Fact]
    public async Task A_run_without_a_process_is_not_found()
    {
        new ClusterRun(Environment.ProcessId, DateTime.UtcNow.AddDays(-1), [new RunNode("n1", 1, Node.Url, "")]).Write(ClusterRun.FileOf(Folder, 1));
        Assert.Equal(3, (await RunAsync("kill", "n1")).ExitCode);
        File.WriteAllText(ClusterRun.FileOf(Folder, 2), "{ half a fi");
        Assert.Equal(3, (await RunAsync("kill", "n1")).ExitCode);
    }

    private void Running(params RunNode[] nodes)
    {
        using var self = System.Diagnostics.Process.GetCurrentProcess();
        new ClusterRun(Environment.ProcessId, ClusterRun.StartOf(self), nodes).Write(ClusterRun.FileOf(Folder, 8081));
    }

    private static string UnusedUrl() => $"http://127.0.0.1:{Ports.Free()}";
}
