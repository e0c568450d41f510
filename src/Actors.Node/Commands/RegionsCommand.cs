using System.CommandLine;
using Actors.Clustering;
using Actors.Hosting.Http;

namespace Actors.Node.Commands;

/// <summary><c>actors regions</c> lists the regions. <c>close</c> lets the nodes of one leave, and <c>open</c> takes that back.</summary>
internal static class RegionsCommand
{
    private static readonly int TimeoutSeconds = (int)RegionClosing.Limit.TotalSeconds + 30;
    private static readonly string[] Header = ["region", "state", "nodes", "shards", "promises"];

    public static Command Create(Terminal terminal)
    {
        var json = new Option<bool>("--json") { Description = "Prints the JSON document of /v1/regions" };
        const string Description = "Prints the regions with their nodes, shards and promises";
        var command = ClientCommand.Create(terminal, "regions", Description, [json], async context =>
        {
            var answer = await context.ReadAsync("/v1/regions");
            if (context.Parsed.GetValue(json))
            {
                await terminal.Text.WriteLineAsync(answer.Text);
                return ExitCode.Ok;
            }

            var regions = answer.As<RegionsDocument>().Regions;
            terminal.Print(TextTable.Lines([Header, .. regions.Select(Row)]));
            foreach (var line in regions.SelectMany(region => region.Promises).SelectMany(promise => promise.Breaches).Distinct())
                await terminal.Error.WriteLineAsync(line);
            return ExitCode.Ok;
        }, hasGroup: false);
        command.Add(Change(terminal, "close", "Closes a region without keys", "is closed: its nodes can be decommissioned"));
        command.Add(Change(terminal, "open", "Lets a closed region take keys again", "is open: it gets shards when it has enough nodes"));
        return command;
    }

    private static string[] Row(RegionEntry region)
    {
        var promises = region.Promises.Select(each => $"{each.Keyspace}: {each.Setting}{(each.Breaches.Count > 0 ? " (not kept)" : "")}");
        var nodes = region.Nodes.Select(node => region.Down.Contains(node) ? $"{node} (down)" : node);
        string[] cells =
        [
            region.Name, region.Closed ? "closed" : "open", string.Join(' ', nodes), TextTable.Number(region.Shards.Count),
            string.Join(", ", promises),
        ];
        return [.. cells.Select(cell => cell.Length > 0 ? cell : "-")];
    }

    private static Command Change(Terminal terminal, string verb, string description, string result)
    {
        var name = new Argument<string>("REGION") { Description = "The region" };
        return ClientCommand.Create(terminal, verb, description, [name], async context =>
        {
            var region = context.Parsed.GetValue(name)!;
            await context.Client.RequireAsync(HttpMethod.Post, $"/v1/regions/{Uri.EscapeDataString(region)}/{verb}");
            await terminal.Error.WriteLineAsync($"region {region} {result}");
            return ExitCode.Ok;
        }, hasGroup: false, timeoutSeconds: TimeoutSeconds);
    }
}
