using System.Globalization;

namespace Actors.Museum;

/// <summary>The page that lists each mistake with the property and the seed that find it.</summary>
internal static class Catalogue
{
    public const string Head = "| mistake | protocol | caught by | seed |\n| --- | --- | --- | ---: |";

    /// <summary>The findings in the page, by the name of the mistake.</summary>
    public static Dictionary<string, Finding> FindingsIn(string page) => File.ReadLines(page)
        .Select(line => line.Split('|', StringSplitOptions.TrimEntries))
        .Where(cells => cells is ["", _, _, _, { Length: > 0 } seed, ""] && seed.All(char.IsAsciiDigit))
        .ToDictionary(cells => cells[1], cells => new Finding(cells[3], long.Parse(cells[4], CultureInfo.InvariantCulture)));

    public static string Row(Exhibit exhibit, Finding finding)
    {
        var result = finding.IsCaught ? finding.Property : $"**{finding.Problem ?? "not caught"}**";
        return string.Create(CultureInfo.InvariantCulture, $"| {exhibit.Name} | {exhibit.Protocol} | {result} | {finding.Seed} |");
    }

    /// <summary>Keeps the text of <paramref name="page"/> before the table, and writes the rest again.</summary>
    public static string Page(string page, List<Exhibit> exhibits, Dictionary<string, Finding> findings) => $"""
        {page.Split(Head)[0]}{Head}
        {string.Join('\n', exhibits.Where(each => findings.ContainsKey(each.Name)).Select(each => Row(each, findings[each.Name])))}

        ## The mistakes

        {string.Join('\n', exhibits.Select(Describe))}

        """;

    private static string Describe(Exhibit exhibit)
        => $"- **{exhibit.Name}**: {exhibit.Mistake}{(exhibit.SeenIn.Length > 0 ? $" Seen in {exhibit.SeenIn}." : "")}";
}
