using System.CommandLine;
using System.Text.Json;

namespace Actors.Node.Commands;

/// <summary>Prints a list page after page.</summary>
/// <param name="member">The member of a page that has the items.</param>
/// <param name="cursor">The parameter that says where a page begins.</param>
/// <param name="table">Makes the lines of a page, with the heading first.</param>
internal sealed class Pages(string member, string cursor, Func<IReadOnlyList<JsonElement>, IEnumerable<string>> table)
{
    /// <summary>The highest limit that the lists of the API take.</summary>
    private const int MaxPageItems = 1_000;

    private readonly Option<long?> _limit = NumberOption.Create(
        "--limit", $"The largest number of {member} to print [default: all]", otherwise: null, min: 1, max: long.MaxValue);

    private readonly Option<bool> _json = new("--json") { Description = "Prints each one as a JSON object in one line" };

    public IEnumerable<Option> Options => [_limit, _json];

    public async Task<int> PrintAsync(ClientContext context, string path, string first)
    {
        var (terminal, limit, printed) = (context.Terminal, context.Parsed.GetValue(_limit) ?? long.MaxValue, 0L);
        for (var next = first; next is not null && printed < limit;)
        {
            var wanted = Math.Min(limit - printed, MaxPageItems);
            var target = $"{path}&{cursor}={Uri.EscapeDataString(next)}&limit={wanted}";
            var answer = await context.ReadAsync(target).WaitAsync(terminal.Unread);
            (var text, var count, next) = Answer.Read(() =>
            {
                using var page = JsonDocument.Parse(answer.Body);
                List<JsonElement> items = [.. page.RootElement.GetProperty(member).EnumerateArray()];
                var lines = items.Count == 0 || context.Parsed.GetValue(_json)
                    ? items.Select(JournalLines.OneLine)
                    : table(items).Skip(printed == 0 ? 0 : 1);
                var after = page.RootElement.GetProperty("continueWith") is { ValueKind: not JsonValueKind.Null } at ? $"{at}" : null;
                return (string.Concat(lines.Select(line => line + '\n')), items.Count, after);
            });
            await terminal.Text.WriteAsync(text);
            printed += count;
        }

        if (printed == 0)
            await terminal.Error.WriteLineAsync($"there are no such {member}");
        return ExitCode.Ok;
    }
}
