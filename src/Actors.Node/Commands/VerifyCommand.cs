using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.Json.Nodes;
using Actors.Hosting.Http;

namespace Actors.Node.Commands;

/// <summary><c>actors verify</c>: every replica checks its log and state at one index, and the results are compared.</summary>
internal static class VerifyCommand
{
    private const double LimitSeconds = 900;     // longer than a node waits for its replicas
    private const int ShownDigits = 16;

    private static readonly string[] Header = ["node", "role", "index", "log hash", "state hash", "entries", "keys", "bytes"];

    public static Command Create(Terminal terminal)
    {
        var json = new Option<bool>("--json") { Description = "Prints the JSON document of the node" };
        var all = new Option<bool>("--all") { Description = "Verifies all groups and shards, one after the other" };
        var description = "Makes every replica check its log and state at one index, and compares the results. The exit code is 1 when they differ";
        return ClientCommand.Create(terminal, "verify", description, [json, all], context =>
        {
            var isForAll = context.Parsed.GetValue(all);
            var hasName = context.Keyspace is not null || context.Parsed.GetResult("--group") is OptionResult { Implicit: false };
            if (isForAll && hasName)
                throw new CommandException(ExitCode.Usage, "give only one of --all, --group and --keyspace");
            var isJson = context.Parsed.GetValue(json);
            return isForAll || context.Keyspace is not null ? VerifyManyAsync(context, isJson) : VerifyOneAsync(context, isJson);
        }, hasKeyspace: true, timeoutSeconds: LimitSeconds);
    }

    private static async Task<int> VerifyOneAsync(ClientContext context, bool isJson)
    {
        var answer = await context.Client.RequireAsync(HttpMethod.Post, $"/v1/groups/{context.Group}/verify");
        var check = answer.As<CheckDocument>();
        context.Terminal.Print(isJson ? [answer.Text] : Details(check));
        var (exitCode, verdict) = Verdict(check);
        await context.Terminal.Error.WriteLineAsync(verdict);
        return exitCode;
    }

    private static async Task<int> VerifyManyAsync(ClientContext context, bool isJson)
    {
        var status = (await context.ReadAsync("/v1/status")).As<StatusDocument>();
        var groups = status.Groups.Where(group => context.Keyspace is null || group.Keyspace == context.Keyspace).ToList();
        if (groups.Count == 0 && context.Keyspace is not null)
            throw new CommandException(ExitCode.Usage, $"no shard of keyspace '{context.Keyspace}' is known: see 'actors status'");
        var documents = isJson ? new JsonObject() : null;
        List<int> codes = [];
        foreach (var group in groups)
            codes.Add(await VerifyAmongManyAsync(context, group.Name, documents));
        if (documents is not null)
            await context.Terminal.Text.WriteLineAsync(documents.ToJsonString());
        await context.Terminal.Error.WriteLineAsync($"{codes.Count(code => code == ExitCode.Ok)} of {codes.Count} groups agree");
        return codes.Contains(ExitCode.Negative) ? ExitCode.Negative : codes.DefaultIfEmpty(ExitCode.Ok).Max();
    }

    // A group that is down must not hide a difference in a later one.
    private static async Task<int> VerifyAmongManyAsync(ClientContext context, string group, JsonObject? documents)
    {
        try
        {
            var answer = await context.Client.RequireAsync(HttpMethod.Post, $"/v1/groups/{Uri.EscapeDataString(group)}/verify");
            var check = answer.As<CheckDocument>();
            var (exitCode, verdict) = Verdict(check);
            if (documents is not null)
                documents[group] = JsonNode.Parse(answer.Text);
            else
                context.Terminal.Print([$"{group}: {verdict}", .. check.Agree ? [] : Details(check)]);
            return exitCode;
        }
        catch (CommandException e)
        {
            await context.Terminal.Error.WriteLineAsync($"{group}: {e.Message}");
            return e.ExitCode;
        }
    }

    public static IEnumerable<string> Details(CheckDocument check)
    {
        foreach (var line in TextTable.Lines([Header, .. check.Replicas.Select(Row)]))
            yield return line;
        foreach (var (key, hashes) in check.Differences)
        {
            var sides = hashes.Keys.Order(StringComparer.Ordinal).GroupBy(node => hashes[node])
                .Select(nodes => $"{(nodes.Key.Length > 0 ? nodes.Key : "missing")} on {string.Join(", ", nodes)}");
            yield return $"key '{key}' differs: {string.Join("; ", sides)}";
        }

        if (check.Remark.Length > 0)
            yield return check.Remark;
    }

    private static string[] Row(CheckEntry entry) =>
    [
        entry.Node,
        entry.Fault.Length > 0 ? $"{entry.Role}: {entry.Fault}" : entry.Role,
        TextTable.Number(entry.Index),
        Short(entry.LogHash),
        Short(entry.StateHash),
        TextTable.Number(entry.Entries),
        TextTable.Number(entry.Keys),
        TextTable.Number(entry.Bytes),
    ];

    private static string Short(string hash) => hash.Length > 0 ? hash[..ShownDigits] : "-";

    public static (int ExitCode, string Line) Verdict(CheckDocument check)
    {
        if (!check.Agree)
            return (ExitCode.Negative, $"the replicas differ at index {check.Index}: repair the wrong one with 'actors replace-state'");
        if (check.Replicas.FirstOrDefault(entry => entry.Fault.Length > 0) is { } faulty)
            return (ExitCode.Negative, $"{faulty.Node} is out of service: {faulty.Fault}");
        if (check.Replicas.FirstOrDefault(entry => entry.Index != check.Index) is { } absent)
            return (ExitCode.Unavailable, $"{absent.Node} ({absent.Role}) has not checked index {check.Index}; the others agree");
        return (ExitCode.Ok, $"{check.Replicas.Count} replicas agree at index {check.Index}");
    }
}
