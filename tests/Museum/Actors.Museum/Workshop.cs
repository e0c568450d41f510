using System.Diagnostics;

namespace Actors.Museum;

/// <summary>A copy of the source in a temporary folder, with all mistakes in it.</summary>
internal sealed class Workshop : IDisposable
{
    private const string Project = "tests/Museum/Actors.Museum.Runner";

    private static readonly string[] Copied = ["src", "tests/Museum/Actors.Museum", "tests/Shared/Actors.SimulatedBank", Project];

    // The rules for shipped code do not bind mistakes. Without the checks, the build is also much shorter.
    private static readonly string[] Unchecked =
    [
        "-p:TreatWarningsAsErrors=false", "-p:RunAnalyzers=false", "-p:GenerateDocumentationFile=false", "-p:Nullable=annotations",
        "-p:DebugType=none", "-p:EmbedAllSources=false",
    ];

    private readonly string _folder = Directory.CreateTempSubdirectory("museum-").FullName;

    /// <summary>The program that runs seeds, after <see cref="Build"/>.</summary>
    public string Program => Path.Combine(_folder, "out", "Actors.Museum.Runner.dll");

    /// <summary>Copies the source, puts the mistakes in, and builds it.</summary>
    /// <exception cref="FormatException">A mistake does not fit the source, or the copy does not compile.</exception>
    public void Build(string repository, IEnumerable<Exhibit> exhibits)
    {
        var folders = Copied.SelectMany(folder => Sources.FilesIn(Path.Combine(repository, folder)));
        foreach (var file in Directory.EnumerateFiles(repository, "Directory.*.props").Concat(folders))
        {
            var copy = Path.Combine(_folder, Path.GetRelativePath(repository, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }

        foreach (var (path, text) in SwitchedFile.Of(Sources.In(Path.Combine(_folder, "src")), exhibits))
            File.WriteAllText(path, text);
        string[] arguments = ["build", Project, "-c", "Release", "-o", "out", "-v", "q", "-nologo", "-clp:ErrorsOnly", "-nodeReuse:false"];
        using var build = Process.Start(new ProcessStartInfo("dotnet", [.. arguments, .. Unchecked])
        {
            WorkingDirectory = _folder,
            RedirectStandardOutput = true,
        })!;
        var output = build.StandardOutput.ReadToEnd();
        build.WaitForExit();
        if (build.ExitCode != 0)
            throw new FormatException($"the source with the mistakes does not compile:\n{output}");
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
