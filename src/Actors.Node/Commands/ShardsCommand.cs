using System.CommandLine;
using System.Globalization;
using Actors.Hosting.Http;

namespace Actors.Node.Commands;

/// <summary><c>actors shards [NAME]</c>: prints which shards each node holds and leads. <c>split</c>, <c>merge</c> and <c>move</c> change that.</summary>
internal static class ShardsCommand
{
    private const double LongestMove = 3_600;       // in seconds; a shard may be large

    public static Command Create(Terminal terminal)
    {
        var name = new Argument<string?>("NAME") { Description = "The keyspace [default: all]", DefaultValueFactory = _ => null };
        var each = new Option<bool>("--each") { Description = "Also prints a line for each shard, the busiest first" };
        var why = new Option<string?>("--why") { Description = "Prints only what keeps the copies of this shard where they are, or what happens to them next", HelpName = "SHARD" };
        var command = ClientCommand.Create(terminal, "shards", "Prints which shards of a keyspace each node holds; a star marks those that it leads", [name, each, why], async context =>
        {
            if (context.Parsed.GetValue(why) is { } asked)
            {
                var group = await FindAsync(context, asked);
                await terminal.Text.WriteLineAsync($"{group.Name}: {(await context.ReadAsync($"/v1/keyspaces/{group.Keyspace}/shards/{group.Name}/why")).As<ShardPlace>().Why}");
                return ExitCode.Ok;
            }

            var wanted = context.Parsed.GetValue(name);
            var keyspaces = (await context.Client.StatusAsync()).Groups.Where(group => group.Keyspace is not null).ToLookup(group => group.Keyspace!);
            if (wanted is null ? keyspaces.Count == 0 : !keyspaces.Contains(wanted))
                throw new CommandException(ExitCode.Usage, $"there is no keyspace{(wanted is null ? "" : $" '{wanted}'")}: {(keyspaces.Count == 0 ? "the configuration has none in actors.keyspaces, or its shards have not begun" : $"there are {string.Join(", ", keyspaces.Select(k => k.Key))}")}");
            foreach (var keyspace in keyspaces.Where(keyspace => wanted is null || keyspace.Key == wanted))
            {
                terminal.Print(Lines(keyspace.Key, [.. keyspace]).Concat(context.Parsed.GetValue(each) ? LinesOfEach([.. keyspace]) : []));
            }

            return ExitCode.Ok;
        }, hasGroup: false);
        command.Add(Reshape(terminal, "split", "Moves the upper half of a shard's range to another shard"));
        command.Add(Reshape(terminal, "merge", "Moves the whole range of a shard to the shard before it"));
        command.Add(Move(terminal));
        return command;
    }

    private static Argument<string> Shard => new("SHARD") { Description = "The shard, such as s3 or orders.s3" };

    private static Command Reshape(Terminal terminal, string name, string description)
    {
        var shard = Shard;
        return ClientCommand.Create(terminal, name, description, [shard], async context =>
        {
            var group = await FindAsync(context, context.Parsed.GetValue(shard)!);
            await context.Client.RequireAsync(HttpMethod.Post, $"/v1/keyspaces/{group.Keyspace}/shards/{group.Name}/{name}");
            return ExitCode.Ok;
        }, hasGroup: false, timeoutSeconds: LongestMove);
    }

    private static Command Move(Terminal terminal)
    {
        var (shard, from, to) = (Shard, new Argument<string>("FROM") { Description = "The node that gives its copy away" }, new Argument<string>("TO") { Description = "The node that gets a copy" });
        return ClientCommand.Create(terminal, "move", "Moves a copy of a shard to another node", [shard, from, to], async context =>
        {
            var group = await FindAsync(context, context.Parsed.GetValue(shard)!);
            var path = $"/v1/keyspaces/{group.Keyspace}/shards/{group.Name}/move?from={Escaped(from)}&to={Escaped(to)}";
            await context.Client.RequireAsync(HttpMethod.Post, path);
            return ExitCode.Ok;

            string Escaped(Argument<string> node) => Uri.EscapeDataString(context.Parsed.GetValue(node)!);
        }, hasGroup: false, timeoutSeconds: LongestMove);
    }

    /// <summary>The shard with this name, with or without that of its keyspace.</summary>
    private static async Task<GroupEntry> FindAsync(ClientContext context, string shard)
    {
        // A token for one keyspace may ask only for a shard with its full name.
        var own = await context.Client.SendAsync($"/v1/status?group={Uri.EscapeDataString(shard)}", uri => new(HttpMethod.Get, uri));
        if (own.IsOk && own.As<StatusDocument>().Groups is [{ Keyspace: not null } named])
            return named;
        var shards = (await context.Client.StatusAsync()).Groups.Where(group => group.Keyspace is not null).ToList();
        return shards.FindAll(group => group.Name == shard || group.Name == $"{group.Keyspace}.{shard}") switch
        {
            [var found] => found,
            [] => throw new CommandException(ExitCode.Usage, $"there is no shard '{shard}': 'actors shards' prints them"),
            var several => throw new CommandException(ExitCode.Usage, $"several keyspaces have a shard '{shard}': write {string.Join(" or ", several.Select(group => group.Name))}"),
        };
    }

    internal static IEnumerable<string> Lines(string keyspace, IReadOnlyList<GroupEntry> shards)
    {
        yield return $"{keyspace}: {shards.Count} shards";
        var rows = ShardsOfNode.Of(shards).Select(node => (string[])
        [
            node.Node, TextTable.Number(node.Led), TextTable.Number(node.Shards.Count), Megabytes(node.Bytes), Rate(node.EntriesPerSecond),
            string.Join(' ', node.Shards.Select(shard => $"{ShardsOfNode.NameOf(shard.Shard)}{(shard.IsLed ? "*" : "")}")),
        ]);
        foreach (var line in TextTable.Lines([["node", "leads", "holds", "MB", "entries/s", "shards"], .. rows]))
            yield return line;
        foreach (var shard in shards.Where(shard => !shard.Members.Any(member => Roles.Leads(member.Role))))
            yield return $"{shard.Name} has no primary";
    }

    /// <summary>One line for each shard, the busiest first.</summary>
    internal static IEnumerable<string> LinesOfEach(IReadOnlyList<GroupEntry> shards)
    {
        var rows = shards.OrderByDescending(shard => (shard.EntriesPerSecond, shard.StateBytes)).Select(shard => (string[])
        [
            ShardsOfNode.NameOf(shard), Megabytes(shard.StateBytes), Rate(shard.EntriesPerSecond),
            string.Join(' ', shard.Members.Where(member => Roles.IsMember(member.Role)).Select(member => $"{member.Node}{(Roles.Leads(member.Role) ? "*" : "")}")),
        ]);
        return TextTable.Lines([["shard", "MB", "entries/s", "nodes"], .. rows]);
    }

    private static string Megabytes(long bytes) => (bytes / 1e6).ToString("F1", CultureInfo.InvariantCulture);

    private static string Rate(double perSecond) => perSecond.ToString("F0", CultureInfo.InvariantCulture);
}
