using System.Collections.Concurrent;

namespace Actors.Cluster.Tests;

/// <summary>The node program as it was released, built from the history of this repository.</summary>
internal static class ReleasedCommit
{
    /// <summary>The release that every later version keeps working with.</summary>
    public const string First = "d515b1d";

    private static readonly string[] Sources = ["src", "config", "Directory.Build.props", "Directory.Packages.props", "README.md"];
    private static readonly ConcurrentDictionary<string, Lazy<Task<NodeBuild>>> Builds = [];

    /// <summary>Builds a commit, once: the result stays in the system's temporary folder for later runs.</summary>
    public static Task<NodeBuild> BuildAsync(string commit) => Builds.GetOrAdd(commit, new Lazy<Task<NodeBuild>>(() => BuildIfMissingAsync(commit))).Value;

    private static async Task<NodeBuild> BuildIfMissingAsync(string commit)
    {
        var folder = Path.Combine(Path.GetTempPath(), $"actors-released-{commit}");
        if (Directory.Exists(folder))
            return new NodeBuild(folder);

        Needs.History(commit);
        using var scratch = new Scratch();
        var (archive, source, built) = (scratch.File("source.tar"), Directory.CreateDirectory(scratch.File("source")).FullName, scratch.File("built"));
        SystemTool.Run(["git", "-C", SourceTree.Root, "archive", "--output", archive, commit, .. Sources]);
        SystemTool.Run("tar", "--extract", "--file", archive, "--directory", source);
        // Released code need not follow the rules for new code.
        string[] asItIs = ["-p:TreatWarningsAsErrors=false", "-p:RunAnalyzers=false", "-p:GenerateDocumentationFile=false", "-nodeReuse:false", "-p:UseSharedCompilation=false"];
        var build = await NodeProgram.RunAsync([NodeProgram.DotNet, "build", Path.Combine(source, "src", "Actors.Node"), "--configuration", "Release", "--output", built, "--nologo", .. asItIs], scratch.Path);
        Assert.True(build.ExitCode == 0, $"{commit} does not build: {build}");
        try
        {
            Directory.Move(built, folder);      // moved in one step, so that an interrupted run leaves no incomplete build
        }
        catch (IOException) when (Directory.Exists(folder))
        {
            // Another run has built it in the meantime.
        }

        return new NodeBuild(folder);
    }
}
