using System.CommandLine;
using Actors.Edge.Control;
using Actors.Edge.Peers;
using Actors.Node.Commands;
using static Actors.Storage.Sizes;

namespace Actors.Node.Network;

/// <summary><c>actors edges status</c>, <c>actors budget</c> and <c>actors logs</c>.</summary>
internal static class ReportCommands
{
    public static Command Edges(Terminal terminal) => new("edges", "The edges of a delivery network")
    {
        ClientCommand.Create(terminal, "status", "Prints the edges by region, their neighbours and traffic, and which are slow, behind or cut off", [], async context =>
        {
            var status = (await context.ReadAsync("/v1/edges")).As<NetworkStatus>();
            string[][] more = [["revision", "near"], .. InOrder(status).Select(edge => (string[])[$"{edge.Revision}", string.Join(' ', edge.Near)])];
            terminal.Print(TextTable.Lines([.. Rows(status).Zip(more, (row, rest) => (string[])[.. row, .. rest])]));
            terminal.Print(Distances(status));
            terminal.Print(status.Certificates.Select(certificate => certificate.ToString()));
            return terminal.Print(status.Edges.SelectMany(edge => edge.Warnings.Select(warning => $"{edge.Name} {warning}")));
        }, hasGroup: false),
        DistributionCommand.BeginEmpty(terminal),
    };

    public static Command Budget(Terminal terminal) => ClientCommand.Create(
        terminal, "budget", "Prints what origins with a budget have sent today (UTC), and what viewers have got", [], async context =>
        {
            var list = (await context.ReadAsync("/v1/budgets")).As<BudgetList>();
            terminal.Print(Budgets(list.Budgets));
            return terminal.Print(list.Traffic.Count == 0 ? [] : TrafficTable(list.Traffic).Prepend(""));
        }, hasGroup: false);

    public static Command Logs(Terminal terminal) => ClientCommand.Create(terminal, "logs", "Sums up the requests at the edges since their start, and proposes cache times", [], async context =>
    {
        var paths = (await context.ReadAsync("/v1/edges/log")).As<PathList>().Paths;
        terminal.Print(TextTable.Lines(
        [
            ["distribution", "path", "requests", "hits", "errors", "fetched again", "unchanged"],
            .. paths.Select(each => (string[])[each.Distribution, each.Path, $"{each.Requests}", Share(each.Hits, each.Requests), $"{each.Errors}", $"{each.Unchanged + each.Changed}", $"{each.Unchanged}"]),
        ]));
        terminal.Print(paths.Where(each => each.PersonalHeader is not null).Select(each =>
            $"{each.Path} of {each.Distribution} got no copy for a request with the header {each.PersonalHeader}; "
            + "if its answers are for everybody, let the origin send Cache-Control: public, max-age=60"));
        return terminal.Print(paths.Where(each => each.ProposedSeconds is not null).Select(each =>
            $"{each.Path} is fetched again too early; try: actors distribution set {each.Distribution}{(each.Path == "*" ? "" : $" --path '{each.Path}'")} min-time={each.ProposedSeconds}s"));
    }, hasGroup: false);

    /// <summary>A header, and a row for each edge.</summary>
    public static string[][] Rows(NetworkStatus status) =>
    [
        ["region", "edge", "viewers", "state", "requests", "hits", "to viewers", "from origins"],
        .. InOrder(status).Select(edge => (string[])
        [
            edge.Region, edge.Name, edge.Viewers, edge.State, $"{edge.Traffic.Requests}", Share(edge.Traffic.Hits, edge.Traffic.Requests),
            Size(edge.Traffic.BytesToViewers), Size(edge.Traffic.BytesFromOrigins),
        ]),
    ];

    private static IEnumerable<string> Budgets(IReadOnlyList<BudgetAccount> budgets) => budgets.Count == 0
        ? ["no origin has a budget; set one with: actors distribution set ID 'budget=100 GB per day'"]
        : TextTable.Lines(
        [
            ["origin", "budget", "sent today", "may still send", "of that held by edges"],
            .. budgets.Select(each => (string[])
            [
                each.Origin, Size(each.Budget), Size(each.Sent), Size(Math.Max(each.Budget, each.Granted) - each.Sent),
                Size(each.Granted - each.Sent),
            ]),
        ]);

    private static IEnumerable<string> TrafficTable(IReadOnlyList<TrafficEntry> traffic) => TextTable.Lines(
    [
        ["distribution", "to viewers today", "this month", "last month", "alarm"],
        .. traffic.Select(each => (string[])
            [each.Distribution, Size(each.Today), Size(each.ThisMonth), Size(each.LastMonth), each.Alarm?.ToString() ?? "-"]),
    ]);

    private static IEnumerable<EdgeStatus> InOrder(NetworkStatus status) => status.Edges.OrderBy(edge => edge.Region, StringComparer.Ordinal);

    private static IEnumerable<string> Distances(NetworkStatus status) =>
        from edge in status.Edges
        from other in status.Edges
        where string.CompareOrdinal(edge.Region, other.Region) < 0 && edge.RoundTrips.ContainsKey(other.Name)
        group edge.RoundTrips[other.Name] by $"{edge.Region} and {other.Region}" into trips
        select $"a round trip between {trips.Key} takes {trips.Min():F0} ms";

    private static string Share(long part, long all) => all == 0 ? "-" : $"{100.0 * part / all:F0} %";
}
