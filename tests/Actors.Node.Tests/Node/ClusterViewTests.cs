using Actors.Edge.Peers;
using Actors.Hosting.Http;
using Actors.Node.Commands;
using Actors.Node.Up;
using Spectre.Console;

namespace Actors.Tests.NodeTests;

/// <summary>The table and the lines that <c>actors up</c> shows of its cluster.</summary>
public sealed class ClusterViewTests
{
    [Fact]
    public void A_node_keeps_its_row_when_it_leaves_the_view()
    {
        var status = new StatusDocument(
            [new NodeEntry("n1", 11, "", true), new NodeEntry("n2", 12, "", false), new NodeEntry("n3", 13, "", true)],
            [new GroupEntry("default", "primary-backup", 2, "n3", [new MemberEntry("n3", "primary", 2, 5, 5, 6, ""), new MemberEntry("n1", "backup", 2, 5, 5, 6, "")])]);
        Assert.Equal(["n1", "n2", "n3"], StatusTable.Rows(status).Select(row => row[1]));
        Assert.Equal(["n1", "n2", "n3"], ClusterView.RowsOf(status, [new RunNode("n2", 0, "", "killed")]).Select(row => row[1]));
    }

    [Fact]
    public void The_members_of_a_chain_are_shown_in_order_with_their_places()
    {
        var chain = new GroupEntry("ledger", "chain", 3, "n2", [Member("n2", "head"), Member("n3", "middle"), Member("n4", "tail"), Member("n1", "learner")]);
        var other = new GroupEntry("orders", "primary-backup", 2, "n4", [Member("n4", "primary"), Member("n1", "backup")]);
        var status = new StatusDocument([.. Enumerable.Range(1, 5).Select(i => new NodeEntry($"n{i}", i, "", true))], [chain, other]);

        Assert.Equal(
            ["ledger n2 head", "ledger n3 middle 2", "ledger n4 tail", "ledger n1 learner", "orders n1 backup", "orders n4 primary", "- n5 not a member"],
            StatusTable.Rows(status).Select(row => $"{row[0]} {row[1]} {row[3]}"));
        Assert.Equal("writes -> n2 head -> n3 middle -> n4 tail -> answers; n1 learner", GroupCommand.Drawing(chain));

        static MemberEntry Member(string node, string role) => new(node, role, 3, 5, 5, 6, "");
    }

    [Fact]
    public void The_state_of_the_processes_overrides_the_status()
    {
        var status = new StatusDocument(
            [new NodeEntry("n1", 11, "http://127.0.0.1:1", true), new NodeEntry("n2", 12, "http://127.0.0.1:2", true)],
            [new GroupEntry("default", "primary-backup", 2, "n1", [new MemberEntry("n1", "primary", 2, 5, 5, 6, ""), new MemberEntry("n2", "backup", 2, 5, 5, 6, "")])]);
        var rows = ClusterView.RowsOf(status, [new RunNode("n1", 11, "http://127.0.0.1:1", ""), new RunNode("n2", 0, "http://127.0.0.1:2", "killed"), new RunNode("n3", 13, "http://127.0.0.1:3", "")]);
        Assert.Equal(
            ["default n1 11 primary 2 5 6 http://127.0.0.1:1", "default n2 - killed 2 5 6 http://127.0.0.1:2", "- n3 13 starting 0 0 0 http://127.0.0.1:3"],
            rows.Select(row => string.Join(' ', row)));
    }

    [Fact]
    public void In_a_terminal_the_table_fits_80_characters_and_shows_examples_when_the_cluster_is_ready()
    {
        var view = new ClusterView(TextWriter.Null, "http://1", (_, primary) => [$"kill {primary}"]);
        Assert.EndsWith("waiting for n1 to answer", Shown([["-", "n1", "11", "starting", "0", "0", "0", "http://127.0.0.1:8081"]], "n1 to answer")[^1]);
        string[] primary = ["default", "n1", "4194304", "primary", "2", "99999999", "99999999", "http://127.0.0.1:8081"];
        var ready = Shown([primary, ["-", "n2", "-", "killed", "0", "0", "0", "http://127.0.0.1:8082"]], missing: null);
        Assert.Equal(["node", "pid", "role", "epoch", "commit", "http"], ready[0].Split(' ', StringSplitOptions.RemoveEmptyEntries));
        Assert.Equal("n1 4194304 primary 2 99999999 http://127.0.0.1:8081", string.Join(' ', ready[2].Split(' ', StringSplitOptions.RemoveEmptyEntries)));
        Assert.Equal(["In a browser: http://1", "In another terminal:", "  kill n1", "Ctrl-C stops the cluster."], ready[^4..]);
        Assert.Contains("group", Shown([primary, ["other", .. primary[1..]]], missing: null)[0]);

        var edge = new EdgeStatus("e1", "eu", "127.0.0.1:8090", "silent", 1, null, 0, new Traffic(5, 5, 999_900_000, 1_000), new Dictionary<string, double>(), [], []);
        var edges = Shown([["edges", .. primary[1..]], ["-", "e1", "-", "killed", "0", "0", "0", ""]], null, new NetworkStatus("", [], [edge]), new RunNode("origin", 0, "", "stopped"));
        Assert.Equal(["  eu       e1     127.0.0.1:8090   killed   100 %   999.9 MB     1.0 kB", "  control group: n1 primary", "  origin: stopped"], edges[2..5]);

        string[] Shown(IReadOnlyList<string[]> rows, string? missing, NetworkStatus? network = null, RunNode? origin = null)
        {
            using var text = new StringWriter { NewLine = "\n" };
            var console = AnsiConsole.Create(new AnsiConsoleSettings { Ansi = AnsiSupport.No, Out = new AnsiConsoleOutput(text) });
            console.Profile.Width = 80;
            console.Write(view.ToTable(rows, missing, network, origin));
            return [.. text.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.TrimEnd()).Where(line => line.Length > 0)];
        }
    }

    [Fact]
    public void Without_a_terminal_every_change_is_one_line_and_ready_is_printed_once()
    {
        var output = new StringWriter { NewLine = "\n" };
        var view = new ClusterView(output, "http://1", (_, primary) => [$"kill {primary}", "get"]);
        view.Print([["-", "n1", "11", "starting", "0", "0", "0", "http://1"]], "n1 to answer");
        view.Print([["default", "n1", "11", "primary", "2", "5", "5", "http://1"]], missing: null);
        view.Print([["default", "n1", "11", "primary", "2", "9", "9", "http://1"]], missing: null);
        view.Print([["default", "n1", "-", "killed", "2", "9", "9", "http://1"]], missing: null);
        Assert.Equal(
            """
            n1  pid 11  starting  http://1
            n1  pid 11  primary  group default  epoch 2  http://1
            in a browser: http://1
            ready: kill n1; get
            n1  pid -  killed  group default  epoch 2  http://1

            """,
            output.ToString());
    }

    [Fact]
    public void A_cluster_is_ready_when_every_group_has_a_primary()
    {
        Assert.False(ClusterView.IsReady(null));
        Assert.False(ClusterView.IsReady(new StatusDocument([], [])));
        Assert.True(ClusterView.IsReady(new StatusDocument([], [Group("primary"), Group("primary")])));
        Assert.False(ClusterView.IsReady(new StatusDocument([], [Group("primary"), Group("candidate")])));

        static GroupEntry Group(string role) => new("g", "primary-backup", 1, "n1", [new MemberEntry("n1", role, 1, 1, 1, 1, "")]);
    }
}
