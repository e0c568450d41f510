using System.CommandLine;
using System.Globalization;
using Actors.Replication;

namespace Actors.Node.Commands;

/// <summary><c>actors get KEY</c>: writes the bytes of the value to standard output. On a terminal, adds a line end if the value has none.</summary>
internal static class GetCommand
{
    public static Command Create(Terminal terminal)
    {
        var key = new Argument<string>("KEY") { Description = "The key" };
        var stale = new Option<bool>("--stale") { Description = "Reads from the node itself, without asking others; the value may be old. Prints its index and age to standard error" };
        var near = new Option<bool>("--near") { Description = "Reads the node's own copy, which the first read fetches from the key's region. Prints its index and age to standard error" };
        var atLeast = new Option<long?>("--at-least") { Description = "With --near or --stale: the revision of a write that the answer must include", HelpName = "REVISION" };
        var maxAge = new Option<int?>("--max-age-ms") { Description = "With --near or --stale: the highest age of the answer", HelpName = "MS" };
        return ClientCommand.Create(terminal, "get", "Prints the value of a key", [key, stale, near, atLeast, maxAge], async context =>
        {
            var (isStale, isNear) = (context.Parsed.GetValue(stale), context.Parsed.GetValue(near));
            var bounds = (context.Parsed.GetValue(atLeast) is { } revision ? $"&at-least={revision}" : "") + (context.Parsed.GetValue(maxAge) is { } age ? $"&max-age-ms={age}" : "");
            var answer = await context.ReadAsync(context.KeyPath(context.Parsed.GetValue(key)!) + (isNear ? $"?read=near{bounds}" : isStale ? $"?read=stale{bounds}" : ""));
            if (isNear || isStale)
                await terminal.Error.WriteLineAsync($"index {Header(answer, "Actors-Index")}, {AgeOf(Header(answer, "Actors-Age-Ms"))}");
            terminal.Write(answer.Body);
            if (terminal.IsInteractive && !answer.Body.AsSpan().EndsWith("\n"u8))
                await terminal.Text.WriteLineAsync();
            return ExitCode.Ok;
        }, hasKeyspace: true);
    }

    private static string AgeOf(string milliseconds) =>
        long.TryParse(milliseconds, CultureInfo.InvariantCulture, out var age) && age < GroupReply.UnknownAge.TotalMilliseconds
            ? $"at most {milliseconds} ms old"
            : "of unknown age";

    private static string Header(Answer answer, string name) => answer.Headers.TryGetValues(name, out var values) ? string.Concat(values) : "?";
}
