using System.Diagnostics;
using System.Globalization;
using Actors.Edge.Simulation;

namespace Actors.Museum;

/// <summary>A copy of the source in a temporary folder, in which mistakes are put in and taken out, built and swept.</summary>
internal sealed class Workshop : IDisposable
{
    private static readonly string[] Copied = ["src", "tests/Actors.Museum"];

    // The rules for shipped code do not bind mistakes: a variable that became unused is no error here. Without the checks, a build is also much shorter.
    private static readonly string[] Unchecked =
        ["-p:TreatWarningsAsErrors=false", "-p:RunAnalyzers=false", "-p:GenerateDocumentationFile=false", "-p:Nullable=annotations", "-p:DebugType=none", "-p:EmbedAllSources=false"];

    private readonly string _folder = Directory.CreateTempSubdirectory("museum-").FullName;
    private readonly TimeSpan _limit;
    private readonly string? _problem;

    public Workshop(string repository, TimeSpan limit)
    {
        _limit = limit;
        foreach (var file in Directory.EnumerateFiles(repository, "Directory.*.props"))
            File.Copy(file, Path.Combine(_folder, Path.GetFileName(file)));
        foreach (var folder in Copied)
            Copy(Path.Combine(repository, folder), Path.Combine(_folder, folder));
        _problem = Build("tests/Actors.Museum");
    }

    /// <summary>Puts the mistake in, sweeps until it is found, and takes it out again.</summary>
    /// <param name="exhibit">The mistake.</param>
    /// <param name="known">A seed that found the mistake before. It runs first.</param>
    /// <param name="seeds">The last seed of the sweep.</param>
    public Finding Sweep(Exhibit exhibit, long? known, long seeds)
    {
        var (code, output) = Run("git", ["apply", exhibit.Path], _limit);
        if (code != 0)
            return new Finding(null, 0, $"the patch does not apply: {FirstLine(output)}");
        try
        {
            if ((_problem ?? BuildFor(exhibit.Protocol)) is { } problem)
                return new Finding(null, 0, problem);
            return known is { } seed && Sweep(exhibit.Protocol, seed, seed) is { IsCaught: true } again ? again : Sweep(exhibit.Protocol, 1, seeds);
        }
        finally
        {
            Run("git", ["apply", "--reverse", exhibit.Path], _limit);
        }
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private string? BuildFor(string protocol) => Build(protocol == NetworkSwarm.Edges.Protocol ? "src/Actors.Edge" : "src/Actors", "--no-restore");

    private string? Build(string project, params string[] more)
    {
        var (code, output) = Run(
            "dotnet",
            ["build", project, .. more, "-c", "Release", "-o", "out", "-v", "q", "-nologo", "-clp:ErrorsOnly", .. Unchecked],
            _limit);
        return code switch { 0 => null, null => "the build took too long", _ => $"the build fails: {FirstLine(output)}" };
    }

    // In a process of its own: a mistake may well never end, or end the process.
    private Finding Sweep(string protocol, long from, long to)
    {
        var (code, output) = Run("dotnet", ["out/Actors.Museum.dll", SeedSweep.Command, protocol, from.ToString(CultureInfo.InvariantCulture), to.ToString(CultureInfo.InvariantCulture)], _limit);
        return SeedSweep.Parse(output) ?? new Finding(null, 0, code is null ? $"the sweep was not over after {_limit.TotalSeconds} s" : $"the sweep ended with {code}: {FirstLine(output)}");
    }

    /// <summary>Runs a program in the copied tree; no exit code when it took too long and was ended.</summary>
    private (int? Code, string Output) Run(string program, string[] arguments, TimeSpan limit)
    {
        var start = new ProcessStartInfo(program, arguments) { WorkingDirectory = _folder, RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment["GIT_CEILING_DIRECTORIES"] = Path.GetDirectoryName(_folder);     // the copy is no part of a repository around it
        using var process = Process.Start(start)!;
        var output = process.StandardOutput.ReadToEndAsync();
        var errors = process.StandardError.ReadToEndAsync();
        if (process.WaitForExit(limit))
            return (process.ExitCode, output.Result + errors.Result);
        process.Kill(entireProcessTree: true);
        return (null, "");
    }

    private static string FirstLine(string output) => output.Split('\n').FirstOrDefault(line => line.Trim().Length > 0, "").Trim();

    private static void Copy(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (var file in Directory.EnumerateFiles(from))
            File.Copy(file, Path.Combine(to, Path.GetFileName(file)));
        foreach (var folder in Directory.EnumerateDirectories(from).Where(folder => Path.GetFileName(folder) is not ("bin" or "obj")))
            Copy(folder, Path.Combine(to, Path.GetFileName(folder)));
    }
}
