using System.Text.RegularExpressions;

namespace Actors.Cluster.Tests;

/// <summary>A line of the manual that begins with <c>$</c>, and the output below it.</summary>
internal sealed partial record ShownCommand(string Line, string Output)
{
    /// <summary>Stands for any number of lines.</summary>
    private const string More = "...";

    /// <summary>The commands of a page, in order. A sentence "With `actors up ...`:" is a command too.</summary>
    /// <remarks>So is a block of C# after "Create `FILE`:", and a diff after a sentence that ends with "`FILE`:".</remarks>
    public static List<ShownCommand> AllOf(string page) => [.. Shown().Matches(page).Select(match => Of(match.Groups))];

    /// <summary>The id of the first distribution in a text. Empty for none.</summary>
    public static string IdIn(string text) => Id().Match(text).Value;

    /// <summary>Compares the words of each line. Figures, ids and the order of the lines differ from run to run.</summary>
    public bool Fits(string printed)
    {
        var (shown, left) = (Lines(Output), Lines(printed));
        var isPart = shown.RemoveAll(line => line == More) > 0;
        return shown.TrueForAll(left.Remove) && (isPart || left.Count == 0);
    }

    private static ShownCommand Of(GroupCollection parts)
    {
        var file = parts["file"].Value;
        if (parts["code"].Success)
            return new ShownCommand($"printf %s {Quoted(parts["code"].Value)} >{file}", Output: "");
        if (parts["diff"].Success)
            return new ShownCommand(Edit(file, parts["diff"].Value), Output: "");
        return new ShownCommand(parts["line"].Value, parts["output"].Value);
    }

    /// <summary>A command that applies a diff of one piece. It fails if the file lacks the old lines.</summary>
    private static string Edit(string file, string diff)
    {
        var variables = $"text=$(<{file}) old={Quoted(Side(without: '+'))} new={Quoted(Side(without: '-'))}";
        return $$"""{{variables}}; [[ $text == *"$old"* ]] && printf '%s\n' "${text/"$old"/"$new"}" >{{file}}""";

        string Side(char without) => string.Join('\n', diff.TrimEnd('\n').Split('\n')
            .Where(line => !line.StartsWith(without))
            .Select(line => line.Length == 0 ? line : line[1..]));
    }

    private static string Quoted(string text) => $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";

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

    [GeneratedRegex(@"(?m)^\$ (?<line>.+)\n(?<output>(?:(?!\$ |```).*\n)*)|With `(?<line>actors up[^`]*)`:$"
        + @"|Create `(?<file>[\w.]+)`:\n\n```csharp\n(?<code>(?:(?!```).*\n)*)"
        + @"|`(?<file>[\w.]+)`:\n\n```diff\n(?<diff>(?:(?!```).*\n)*)")]
    private static partial Regex Shown();

    [GeneratedRegex(@"\bd\w{9}(?=\.edge\.localhost)")]
    private static partial Regex Id();

    /// <summary>Words with digits, with their units. In a table, a dash stands for no figure.</summary>
    [GeneratedRegex(@"(?:(?:\w*\d[\w.,*]*(?: (?:%|[kMG]B))?|(?<= )-(?= ))\s*)+")]
    private static partial Regex Figures();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Spaces();
}
