using Microsoft.Extensions.Primitives;

namespace Actors.HttpCache.Values;

/// <summary>The elements of a comma-separated header field, which may stand on several lines.</summary>
internal static class HeaderList
{
    /// <summary>Each element without the white space around it. Commas in quoted strings separate nothing, and empty elements are left out.</summary>
    public static IEnumerable<string> Split(StringValues lines) => lines.Count == 0 ? [] : Elements(lines);

    private static IEnumerable<string> Elements(StringValues lines)
    {
        foreach (var line in lines)
        {
            if (line is null)
                continue;
            var start = 0;
            var quoted = false;
            for (var i = 0; i <= line.Length; i++)
            {
                if (i < line.Length && line[i] == '"')
                    quoted = !quoted;
                if (i < line.Length && (quoted || line[i] != ','))
                    continue;
                var element = line[start..i].Trim(' ', '\t');
                start = i + 1;
                if (element.Length > 0)
                    yield return element;
            }
        }
    }
}
