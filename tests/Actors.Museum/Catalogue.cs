using System.Globalization;

namespace Actors.Museum;

/// <summary>The page that lists each mistake with the property and the seed that find it.</summary>
internal static class Catalogue
{
    public const string Head = "| mistake | protocol | caught by | seed |\n| --- | --- | --- | ---: |";

    /// <summary>The seeds in the page, by the name of the mistake.</summary>
    public static Dictionary<string, long> SeedsIn(string page) => File.ReadLines(page)
        .Select(line => line.Split('|', StringSplitOptions.TrimEntries))
        .Where(cells => cells is ["", _, _, _, _, ""] && cells[4].All(char.IsAsciiDigit))
        .ToDictionary(cells => cells[1], cells => long.Parse(cells[4], CultureInfo.InvariantCulture));

    public static string Row(Exhibit exhibit, Finding finding)
        => string.Create(CultureInfo.InvariantCulture, $"| {exhibit.Name} | {exhibit.Protocol} | {(finding.IsCaught ? finding.Property : $"**{finding.Problem ?? "not caught"}**")} | {finding.Seed} |");

    public static string Page(IReadOnlyList<(Exhibit Exhibit, Finding Finding)> results) => $"""
        # Bug museum

        Each patch in this folder puts a known protocol mistake into the source. The table shows a property that finds the mistake, and a seed with which the simulator breaks that property.

        This command checks all mistakes, and then writes this page:

            dotnet run -c Release --project tests/Actors.Museum -- --markdown tests/Museum/README.md

        1. It applies a patch to a copy of the source, and runs the seed in the table.
        2. If that seed does not find the mistake, it runs the seeds 1 to 2,000, until a property does not hold. So each seed in the table was the first to find its mistake at some time.
        3. It runs the same seed without the patch. All properties must hold then.

        `--only NAME` checks one mistake. `--afresh` skips the seeds in the table.

        {Head}
        {string.Join('\n', results.Select(result => Row(result.Exhibit, result.Finding)))}

        ## The mistakes

        {string.Join('\n', results.Select(result => Describe(result.Exhibit)))}

        """;

    private static string Describe(Exhibit exhibit) => $"- **{exhibit.Name}**: {exhibit.Mistake}{(exhibit.SeenIn.Length > 0 ? $" Seen in {exhibit.SeenIn}." : "")}";
}
