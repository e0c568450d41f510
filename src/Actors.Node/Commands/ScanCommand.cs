using System.CommandLine;
using System.Text.Json;

namespace Actors.Node.Commands;

/// <summary><c>actors scan [PREFIX]</c>: prints one line for each key. Reads page after page.</summary>
internal static class ScanCommand
{
    private const long PageSize = 1000;

    public static Command Create(Terminal terminal)
    {
        var prefix = new Argument<string>("PREFIX") { Description = "Prints only keys that begin with this text [default: all keys]", DefaultValueFactory = _ => "" };
        var after = new Option<string>("--after") { Description = "Starts after this key", HelpName = "KEY" };
        var limit = NumberOption.Create("--limit", "The largest number of keys to print [default: all]", otherwise: null, min: 1, max: long.MaxValue);
        var keysOnly = new Option<bool>("--keys") { Description = "Prints only the keys" };
        var json = new Option<bool>("--json") { Description = "Prints each entry as a JSON object" };
        var stale = new Option<bool>("--stale") { Description = "Reads from the node itself, without asking others; the entries may be old" };
        var description = "Prints keys and values, sorted by key: one line for each, with a tab between them";
        return ClientCommand.Create(terminal, "scan", description, [prefix, after, limit, keysOnly, json, stale], async context =>
        {
            var (parsed, asJson, left) = (context.Parsed, context.Parsed.GetValue(json), context.Parsed.GetValue(limit) ?? long.MaxValue);
            var next = $"{context.Path}/keys?prefix={Uri.EscapeDataString(parsed.GetValue(prefix)!)}&after={Uri.EscapeDataString(parsed.GetValue(after) ?? "")}"
                + $"&limit={Math.Min(left, PageSize)}&values={(parsed.GetValue(keysOnly) ? "false" : "true")}&read={(parsed.GetValue(stale) ? "stale" : "barrier")}";
            while (next is not null && left > 0)
            {
                terminal.Unread.ThrowIfCancellationRequested();
                var answer = await context.ReadAsync(next).WaitAsync(terminal.Unread);
                (var lines, next) = Answer.Read(() =>
                {
                    using var page = JsonDocument.Parse(answer.Body);
                    var entries = page.RootElement.GetProperty("entries").EnumerateArray().Take((int)Math.Min(left, PageSize));
                    return (entries.Select(entry => (asJson ? entry.GetRawText() : Line(entry, parsed.GetValue(keysOnly))) + '\n').ToArray(), page.RootElement.GetProperty("next").GetString());
                });
                // Write a whole page at once, because a write for each line would be a system call for each line.
                await terminal.Text.WriteAsync(string.Concat(lines));
                left -= lines.Length;
            }

            return ExitCode.Ok;
        }, hasKeyspace: true);
    }

    private static string Line(JsonElement entry, bool keyOnly) => keyOnly ? EscapedText.Of(entry, "key") : $"{EscapedText.Of(entry, "key")}\t{EscapedText.Of(entry, "value")}";
}
