using System.Diagnostics;
using Actors.Edge.Hosting;
using Actors.Edge.Peers;
using Actors.Hosting.Http;
using Actors.Node.Commands;
using Actors.Node.Network;
using Spectre.Console;

namespace Actors.Node.Up;

/// <summary>Shows a running cluster: as a live table on a terminal, otherwise as a line for each change.</summary>
/// <param name="output">The output for lines.</param>
/// <param name="page">The address of the page that shows the cluster in a browser.</param>
/// <param name="hints">Returns example commands. It gets the option that names a group or keyspace, and the node that leads.</param>
internal sealed class ClusterView(TextWriter output, string page, Func<string, string, IReadOnlyList<string>> hints)
{
    private const int Role = 3;
    private const int Epoch = 4;
    private static readonly TimeSpan TellAfter = TimeSpan.FromSeconds(10);
    private static readonly int[] Columns = [1, 2, Role, Epoch, 5, 7];    // few enough for a terminal with 80 characters
    private static readonly int[] EdgeColumns = [0, 1, 2, Role, 5, 6, 7];

    private readonly Dictionary<(string Group, string Node), string> _shown = [];
    private readonly Stopwatch _waiting = Stopwatch.StartNew();     // time since the last line about what the cluster waits for
    private (string Of, string Primary)? _first;    // null until the cluster is ready

    /// <summary>The address of a site that the edges serve.</summary>
    public string? Site { get; init; }

    /// <summary>The rows of <see cref="StatusTable"/>. What is known from the processes themselves overrides the status.</summary>
    public static IReadOnlyList<string[]> RowsOf(StatusDocument? status, IReadOnlyList<RunNode> processes)
    {
        var known = (status is null ? [] : StatusTable.Rows(status)).ToList();
        foreach (var process in processes.Where(process => known.TrueForAll(row => row[1] != process.Name)))
            known.Add(["-", process.Name, "-", "starting", "0", "0", "0", process.Http]);
        foreach (var row in known)
        {
            if (processes.FirstOrDefault(process => process.Name == row[1]) is not { } process)
                continue;
            row[2] = process.Pid > 0 ? TextTable.Number(process.Pid) : "-";
            row[Role] = process.Pid > 0 ? row[Role] : process.Ended;
            row[^1] = process.Http;
        }

        return known;
    }

    /// <summary>True when every group has a primary, or a head.</summary>
    public static bool IsReady(StatusDocument? status) => status is { Groups.Count: > 0 } && status.Groups.All(group => group.Members.Any(member => Roles.Leads(member.Role)));

    /// <summary>The live table, and example commands when the cluster is ready.</summary>
    /// <param name="rows">See <see cref="RowsOf"/>.</param>
    /// <param name="missing">What the cluster waits for. Null when it is ready.</param>
    /// <param name="network">The edges of a delivery network. The table then shows them.</param>
    /// <param name="origin">The example origin of that network.</param>
    public Rows ToTable(IReadOnlyList<string[]> rows, string? missing, NetworkStatus? network = null, RunNode? origin = null)
    {
        _first ??= missing is null ? First(rows) : null;
        string[] site = Site is null ? [] : [$"A site at the edges: {Site}"];
        string[] below = _first is not var (of, primary) ? [$"waiting for {missing}"] : [.. site, $"In a browser: {page}", "In another terminal:", .. hints(of, primary).Select(hint => "  " + hint), "Ctrl-C stops the cluster."];
        return new Rows([network is null ? TableOfGroups(rows) : TableOfEdges(rows, network, origin), .. below.Select(line => new Text(line))]);
    }

    /// <summary>
    /// Prints what has changed since the last call: the role, epoch or process of a node. Also prints what the cluster waits for, if that takes long, and once
    /// that it is ready.
    /// </summary>
    public void Print(IReadOnlyList<string[]> rows, string? missing, NetworkStatus? network = null)
    {
        foreach (var row in rows.Where(row => !IsOnlyEdge(row, network)))
            PrintIfNew((row[0], row[1]), $"{row[1]}  pid {row[2]}  {row[Role]}  {(row[0] == "-" ? "" : $"group {row[0]}  epoch {row[Epoch]}  ")}{row[^1]}");
        foreach (var edge in network?.Edges ?? [])
            PrintIfNew(("", edge.Name), $"{edge.Name}  edge in {edge.Region}  {edge.State}  viewers at {edge.Viewers}");
        if (_first is not null)
            return;
        if (missing is not null)
        {
            if (_waiting.Elapsed > TellAfter)
            {
                output.WriteLine($"waiting for {missing}");
                _waiting.Restart();
            }

            return;
        }

        var (of, primary) = First(rows);
        _first = (of, primary);
        if (Site is not null)
            output.WriteLine($"a site at the edges: {Site}");
        output.WriteLine($"in a browser: {page}");
        output.WriteLine($"ready: {string.Join("; ", hints(of, primary))}");
    }

    private static Table TableOfGroups(IReadOnlyList<string[]> rows)
    {
        var groups = rows.Select(row => row[0]).Where(group => group != "-").Distinct();
        return TableOf(StatusTable.Header, rows, groups.Count() > 1 ? [0, .. Columns] : Columns, role => Roles.Leads(role) ? Color.Green : Color.Default);
    }

    /// <summary>Each group has only a line, so that the example fits a terminal with 24 lines.</summary>
    private static Rows TableOfEdges(IReadOnlyList<string[]> rows, NetworkStatus network, RunNode? origin)
    {
        var edges = ReportCommands.Rows(network);
        foreach (var edge in edges[1..])
            edge[Role] = rows.FirstOrDefault(row => row[1] == edge[1] && row[2] == "-")?[Role] ?? edge[Role];      // how its process has ended
        var lines = rows.Where(row => !IsOnlyEdge(row, network)).GroupBy(row => row[0], row => $"{row[1]} {row[Role]}")
            .Select(group => $"{group.Key switch { NetworkService.Name => "control group", "-" => "other nodes", var name => $"group {name}" }}: {string.Join(", ", group)}")
            .Concat(origin is null ? [] : [$"origin: {(origin.Pid > 0 ? origin.Http : origin.Ended)}"]).Append("");
        var table = TableOf(edges[0], edges[1..], EdgeColumns, state => state == NetworkStatus.Serving ? Color.Green : Color.Yellow);
        return new Rows([table, .. lines.Select(line => new Text("  " + Terminal.Visible(line)))]);
    }

    private static Table TableOf(string[] header, IEnumerable<string[]> rows, int[] columns, Func<string, Color> colourOfRole)
    {
        var table = new Table().Border(TableBorder.Simple);
        foreach (var column in columns)
            table.AddColumn(new TableColumn(header[column]).NoWrap());
        foreach (var row in rows)
            table.AddRow(columns.Select(column => new Text(Terminal.Visible(row[column]), column == Role ? new Style(colourOfRole(row[column])) : Style.Plain)));
        return table;
    }

    private static bool IsOnlyEdge(string[] row, NetworkStatus? network) => row[0] == "-" && network?.Edges.Any(edge => edge.Name == row[1]) == true;

    private void PrintIfNew((string Group, string Node) subject, string line)
    {
        if (_shown.GetValueOrDefault(subject) != line)
            output.WriteLine(_shown[subject] = line);
    }

    // The commands use the group "default" unless they name another one. A role may have a condition after a colon.
    private static (string Of, string Primary) First(IReadOnlyList<string[]> rows)
    {
        var leaders = rows.Where(row => Roles.Leads(row[Role].Split(':')[0]));
        if (leaders.MinBy(row => row[0] == ClientCommand.DefaultGroup ? 0 : 1) is { } group)
            return (group[0] == ClientCommand.DefaultGroup ? "" : $" --group {group[0]}", group[1]);
        var keyspace = rows.First(row => row[Role].StartsWith(ShardsOfNode.Leads, StringComparison.Ordinal));
        return ($" --keyspace {keyspace[0]}", keyspace[1]);
    }
}
