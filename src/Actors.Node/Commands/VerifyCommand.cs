using System.CommandLine;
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
        var description = "Makes every replica check its log and state at one index, and compares the results. The exit code is 1 when they differ";
        return ClientCommand.Create(terminal, "verify", description, [json], async context =>
        {
            var answer = await context.Client.RequireAsync(HttpMethod.Post, $"/v1/groups/{context.Group}/verify");
            var check = answer.As<CheckDocument>();
            if (context.Parsed.GetValue(json))
            {
                await terminal.Text.WriteLineAsync(answer.Text);
            }
            else
            {
                terminal.Print(TextTable.Lines([Header, .. check.Replicas.Select(Row)]));
            }

            var (exitCode, verdict) = Verdict(check);
            await terminal.Error.WriteLineAsync(verdict);
            return exitCode;
        }, timeoutSeconds: LimitSeconds);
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

    private static (int, string) Verdict(CheckDocument check)
    {
        if (!check.Agree)
            return (ExitCode.Negative, $"the replicas differ at index {check.Index}: see their hashes");
        if (check.Replicas.FirstOrDefault(entry => entry.Fault.Length > 0) is { } faulty)
            return (ExitCode.Negative, $"{faulty.Node} is out of service: {faulty.Fault}");
        if (check.Replicas.FirstOrDefault(entry => entry.Index != check.Index) is { } absent)
            return (ExitCode.Unavailable, $"{absent.Node} ({absent.Role}) has not checked index {check.Index}; the others agree");
        return (ExitCode.Ok, $"{check.Replicas.Count} replicas agree at index {check.Index}");
    }
}
