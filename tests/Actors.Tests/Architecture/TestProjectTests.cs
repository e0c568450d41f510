using System.Text.RegularExpressions;

namespace Actors.Tests.Architecture;

/// <summary>The gate runs each test project by itself, and repeats it after each change of a project that it refers to.</summary>
[Trait("Part", "checks")]
public sealed partial class TestProjectTests
{
    private static readonly string[] Folders = Directory.GetDirectories(ManualPage.FileOf("tests"), "*.Tests");

    [Fact]
    public void No_test_project_refers_to_another_or_reads_its_code()
    {
        var wrong = from folder in Folders.Append(ManualPage.FileOf("tests/Shared"))
                    from file in SourcesIn(folder)
                    from used in ProjectsUsedBy(File.ReadAllText(file))
                    where used != Path.GetFileName(folder)
                    select $"{file} uses {used}: move what they share to tests/Shared";

        Assert.Empty(wrong);
    }

    [Theory]
    [InlineData("""<ProjectReference Include="../Actors.Tests/Actors.Tests.csproj" />""")]
    [InlineData("""<Compile Include="..\Actors.Tests\Helpers\*.cs" />""")]
    [InlineData("""ManualPage.Read("tests/Actors.Tests/TestHost.cs")""")]
    public void The_scan_finds_a_reference_a_link_and_a_read(string line) => Assert.Equal(["Actors.Tests"], ProjectsUsedBy(line));

    [Fact]
    public void The_solution_builds_every_test_project()
    {
        var solution = ManualPage.Read("Actors.sln");

        Assert.NotEmpty(Folders);
        Assert.All(Folders, folder => Assert.Contains($"{Path.GetFileName(folder)}.csproj", solution, StringComparison.Ordinal));
    }

    private static IEnumerable<string> SourcesIn(string project) =>
        from file in Directory.EnumerateFiles(project, "*", SearchOption.AllDirectories)
        let isBuilt = Path.GetRelativePath(project, file).Split(Path.DirectorySeparatorChar).Any(name => name is "bin" or "obj")
        where !isBuilt && Path.GetExtension(file) is ".cs" or ".csproj" or ".props" or ".targets"
        select file;

    private static IEnumerable<string> ProjectsUsedBy(string text) =>
        PathOfCode().Matches(text).Select(path => path.Groups["project"].Value);

    [GeneratedRegex(@"[/\\](?<project>Actors\.(\w+\.)?Tests)[/\\][^""\s;]*\.(cs|csproj|dll)\b")]
    private static partial Regex PathOfCode();
}
