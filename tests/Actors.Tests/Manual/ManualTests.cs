using System.Text.RegularExpressions;

namespace Actors.Tests.Manual;

/// <summary>The manual is complete: its links lead somewhere, and it names what the approved files promise.</summary>
[Trait("Part", "checks")]
public sealed partial class ManualTests
{
    [Fact]
    public void Every_link_leads_to_a_file_and_to_a_heading()
    {
        var broken = from page in ManualPage.All()
                     from Match link in Link().Matches(CodeBlock().Replace(File.ReadAllText(page), ""))
                     let target = link.Groups[1].Value
                     where !target.Contains("://", StringComparison.Ordinal) && !Exists(page, target)
                     select $"{page}: {target}";
        Assert.Empty(broken);
    }

    [Fact]
    public void The_index_of_the_manual_lists_every_page() =>
        RequireAll("docs/README.md", ManualPage.InParts().Select(page => $"]({page["docs/".Length..]})"));

    [Fact]
    public void The_index_of_the_example_settings_lists_every_file()
    {
        var folder = ManualPage.FileOf("config");
        var files = Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(folder, file).Replace('\\', '/'))
            .Select(file => file.StartsWith("chart/", StringComparison.Ordinal) ? "chart" : file);
        RequireAll("config/README.md", files.Where(file => file != "README.md").Select(file => $"]({file})"));
    }

    [Fact]
    public void The_manual_names_every_setting() =>
        RequireAll(
            "docs/reference/settings.md", Approved("HoconSettings").Select(line => $"`{Block().Replace(line.Split(" = ")[0], "")}`"));

    [Fact]
    public void The_manual_names_every_command() =>
        RequireAll("docs/reference/commands.md", Approved("CommandLine")
            .Select(line => Command().Match(line)).Where(match => match.Success).Select(match => $"`{match.Groups[1].Value}"));

    [Fact]
    public void The_manual_names_every_route() =>
        RequireAll("docs/reference/http-api.md", Approved("HttpRoutes").Select(line => line.Split(' ')[1]));

    [Fact]
    public void The_library_is_a_prerelease_unless_the_manual_has_a_release_that_awaits_its_commit()
    {
        var rows = ReleaseRow().Matches(ManualPage.Read("docs/reference/versions.md"));
        var latest = rows.MaxBy(row => Version.Parse(row.Groups["release"].Value))!.Groups;
        var built = Hosting.ProgramVersions.Library.Split('+')[0];

        // A commit cannot name itself, so only a later one has the commit of the release.
        if (!latest["commit"].Success)
        {
            Assert.Equal(latest["release"].Value, built);
            return;
        }

        Assert.Contains('-', built);
        Assert.True(Version.Parse(built.Split('-')[0]) > Version.Parse(latest["release"].Value), $"{built} is before the latest release");
    }

    private static void RequireAll(string page, IEnumerable<string> texts)
    {
        Assert.NotEmpty(texts);
        var content = ManualPage.Read(page);
        var missing = texts.Distinct().Where(text => !content.Contains(text, StringComparison.Ordinal));
        Assert.Empty(missing);
    }

    private static string[] Approved(string name) => File.ReadAllLines(ManualPage.FileOf($"tests/Actors.Tests/Api/{name}.approved.txt"));

    private static bool Exists(string page, string target)
    {
        var (path, heading) = target.Split('#') is [var file, var anchor] ? (file, anchor) : (target, "");
        var full = path.Length == 0 ? page : Path.GetFullPath(path, Path.GetDirectoryName(page)!);
        return heading.Length == 0 ? Path.Exists(full) : File.Exists(full) && Headings(File.ReadAllText(full)).Contains(heading);
    }

    /// <summary>The headings of a page as links name them: in lower case, without punctuation, with hyphens for spaces.</summary>
    private static IEnumerable<string> Headings(string page) => Heading().Matches(CodeBlock().Replace(page, ""))
        .Select(match => Punctuation().Replace(match.Groups[1].Value.Trim().ToLowerInvariant(), "").Replace(' ', '-'));

    [GeneratedRegex(@"(?ms)^```.*?^```")]
    private static partial Regex CodeBlock();

    [GeneratedRegex(@"\]\(([^)\s]+)\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"(?m)^#+ (.+)$")]
    private static partial Regex Heading();

    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex Punctuation();

    /// <summary>The beginning of a setting's path, which the manual leaves out because the heading says it.</summary>
    [GeneratedRegex(@"^actors\.(edges\.(distributions\.NAME\.)?|\w+\.NAME\.)?")]
    private static partial Regex Block();

    [GeneratedRegex("^actors ([a-z][a-z-]*)")]
    private static partial Regex Command();

    [GeneratedRegex(@"(?m)^\| (?<release>\d+\.\d+\.\d+) \|[^|]+\|(?<commit> `\w+`)?")]
    private static partial Regex ReleaseRow();
}
