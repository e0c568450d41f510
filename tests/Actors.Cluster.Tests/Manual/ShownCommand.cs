using System.Text.RegularExpressions;

namespace Actors.Cluster.Tests;

/// <summary>A line of the manual that begins with <c>$</c>, and the output below it.</summary>
internal sealed partial record ShownCommand(string Line, string Output)
{
    /// <summary>Stands for any number of lines.</summary>
    private const string More = "...";

    /// <summary>The commands of a page, in order. A sentence "With `actors up ...`:" is a command too.</summary>
    public static List<ShownCommand> AllOf(string page) =>
        [.. Shown().Matches(page).Select(match => new ShownCommand(match.Groups["line"].Value, match.Groups["output"].Value))];

    /// <summary>The id of the first distribution in a text. Empty for none.</summary>
    public static string IdIn(string text) => Id().Match(text).Value;

    /// <summary>Compares the words of each line. Figures, ids and the order of the lines differ from run to run.</summary>
    public bool Fits(string printed)
    {
        var (shown, left) = (Lines(Output), Lines(printed));
        var isPart = shown.RemoveAll(line => line == More) > 0;
        return shown.TrueForAll(left.Remove) && (isPart || left.Count == 0);
    }

    private static List<string> Lines(string text) =>
        [.. text.Split('\n').Select(Words).Where(line => line.Length > 0)];

    private static string Words(string line)
    {
        var withoutIds = Build().Replace(Id().Replace(line, "0"), "");
        return Spaces().Replace(Figures().Replace(withoutIds, "#"), " ").Trim();
    }

    /// <summary>What follows the number of a release, as in <c>0.3.0-dev.1400+4be01c7</c>.</summary>
    [GeneratedRegex(@"(?<=\d\.\d+\.\d+)(-dev[\w.]*)?\+\w{7}")]
    private static partial Regex Build();

    [GeneratedRegex(@"(?m)^\$ (?<line>.+)\n(?<output>(?:(?!\$ |```).*\n)*)|With `(?<line>actors up[^`]*)`:$")]
    private static partial Regex Shown();

    [GeneratedRegex(@"\bd\w{9}(?=\.edge\.localhost)")]
    private static partial Regex Id();

    /// <summary>Words with digits, with their units. In a table, a dash stands for no figure.</summary>
    [GeneratedRegex(@"(?:(?:\w*\d[\w.,*]*(?: (?:%|[kMG]B))?|(?<= )-(?= ))\s*)+")]
    private static partial Regex Figures();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Spaces();
}
