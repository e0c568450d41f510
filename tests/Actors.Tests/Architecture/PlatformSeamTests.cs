using System.Text.RegularExpressions;

namespace Actors.Tests.Architecture;

/// <summary>What differs between operating systems stays in the folder <c>Platform</c> of each project.</summary>
[Trait("Part", "checks")]
public sealed partial class PlatformSeamTests
{
    [Fact, Gate]
    public void Only_the_seams_depend_on_the_operating_system()
    {
        var source = ManualPage.FileOf("src");
        var found = (from file in Directory.EnumerateFiles(source, "*.cs", SearchOption.AllDirectories)
                     let name = Path.GetRelativePath(source, file)
                     let folder = name.Split(Path.DirectorySeparatorChar)[1]
                     where folder is not ("bin" or "obj")
                     from line in File.ReadLines(file).Index()
                     where DependsOnSystem(line.Item)
                     select (IsInSeam: folder == "Platform", Text: $"{name}:{line.Index + 1}: {line.Item.Trim()}"))
            .ToLookup(line => line.IsInSeam, line => line.Text);
        Assert.NotEmpty(found[true]);
        Assert.False(found[false].Any(), $"Move these lines into their project's folder Platform:\n{string.Join('\n', found[false])}");
    }

    [Theory]
    [InlineData("File.ReadLines($\"/proc/{pid}/stat\")", true)]
    [InlineData("Path.Combine(\"/sys\", name)", true)]
    [InlineData("[LibraryImport(\"libc\")]", true)]
    [InlineData("PosixSignalRegistration.Create(signal, Stop)", true)]
    [InlineData("if (OperatingSystem.IsLinux())", true)]
    [InlineData("File.SetUnixFileMode(path, mode)", true)]
    [InlineData("e.HResult is 28", true)]
    [InlineData("    // Linux has this in \"/proc\"", false)]
    [InlineData("Select(\"/system/replication\")", false)]
    public void The_scan_tells_what_depends_on_the_system(string line, bool depends) => Assert.Equal(depends, DependsOnSystem(line));

    private static bool DependsOnSystem(string line) =>
        !line.AsSpan().TrimStart().StartsWith("//", StringComparison.Ordinal) && SystemUse().IsMatch(line);

    [GeneratedRegex("""
        "/(proc|sys|dev|bin)\b | "libc\b | (Dll|Library)Import | NativeLibrary | PosixSignal | OperatingSystem\.Is | IsOSPlatform
        | Unix(File|Create)Mode | \bHResult | NativeErrorCode | RawSocketOption | IOControl
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex SystemUse();
}
