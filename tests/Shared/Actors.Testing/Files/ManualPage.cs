using System.Runtime.CompilerServices;

namespace Actors.Testing;

/// <summary>The pages of the manual in this source tree.</summary>
internal static class ManualPage
{
    /// <summary>The whole path of a file, given by its path from the root of the source tree.</summary>
    public static string FileOf(string path)
    {
        var whole = Path.GetFullPath(path, Root());
        GateInputs.Require(Path.GetRelativePath(Root(), whole));
        return whole;
    }

    public static string Read(string path) => File.ReadAllText(FileOf(path));

    /// <summary>The pages in the parts of the manual, by their paths from the root of the source tree.</summary>
    public static IEnumerable<string> InParts() =>
        from part in Directory.EnumerateDirectories(FileOf("docs")).Order(StringComparer.Ordinal)
        from page in Directory.EnumerateFiles(part, "*.md").Order(StringComparer.Ordinal)
        select $"docs/{Path.GetFileName(part)}/{Path.GetFileName(page)}";

    /// <summary>The README of the project, the pages under docs, and the README files beside the code.</summary>
    public static IEnumerable<string> All()
    {
        var beside = ((string[])["config", "src", "tests"])
            .SelectMany(folder => Directory.EnumerateFiles(FileOf(folder), "README.md", SearchOption.AllDirectories));
        var manual = Directory.EnumerateFiles(FileOf("docs"), "*.md").Concat(InParts().Select(FileOf));
        return manual.Concat(beside).Append(FileOf("README.md")).Append(FileOf("tests/Benchmarks/figures.md"))
            .Order(StringComparer.Ordinal);
    }

    private static string Root([CallerFilePath] string here = "") => Path.GetFullPath("../../../..", Path.GetDirectoryName(here)!);
}
