using System.Collections.Concurrent;

namespace Actors.Cluster.Tests;

/// <summary>The programs as they were released, built from the history of this repository.</summary>
internal static class ReleasedCommit
{
    /// <summary>The first release, with store format 3.</summary>
    public const string First = "d515b1d";

    /// <summary>The second release, with store formats 4 and 5. It added keyspaces, edges and the journal.</summary>
    public const string Second = "8a3f2af";

    private static readonly TimeSpan BuildLimit = TimeSpan.FromMinutes(10);
    private static readonly string[] Sources = ["src", "config", "Directory.Build.props", "Directory.Packages.props", "README.md"];
    private static readonly ConcurrentDictionary<string, Lazy<Task<string>>> Builds = [];

    /// <summary>The node program of a commit.</summary>
    public static async Task<NodeBuild> BuildAsync(string commit) => new(await FolderAsync(commit, "src/Actors.Node", "actors"));

    /// <summary>The file of the sample with carts of a commit.</summary>
    public static async Task<string> BuildCartsAsync(string commit) =>
        Path.Combine(await FolderAsync(commit, "tests/Actors.Carts", "actors-carts"), "Actors.Carts.dll");

    /// <summary>Builds a project once. The result stays in the system's temporary folder for later runs.</summary>
    private static Task<string> FolderAsync(string commit, string project, string name) => Builds.GetOrAdd(
        Path.Combine(Path.GetTempPath(), $"{name}-released-{commit}"),
        folder => new Lazy<Task<string>>(() => BuildIfMissingAsync(commit, project, folder))).Value;

    private static async Task<string> BuildIfMissingAsync(string commit, string project, string folder)
    {
        if (Directory.Exists(folder))
            return folder;

        Needs.History(commit);
        using var scratch = new Scratch();
        var (archive, source, built) = (scratch.File("source.tar"), Directory.CreateDirectory(scratch.File("source")).FullName, scratch.File("built"));
        SystemTool.Run(["git", "-C", SourceTree.Root, "archive", "--output", archive, commit, project, .. Sources]);
        SystemTool.Run("tar", "--extract", "--file", archive, "--directory", source);
        // Released code need not follow the rules for new code.
        string[] asItIs = ["-p:TreatWarningsAsErrors=false", "-p:RunAnalyzers=false", "-p:GenerateDocumentationFile=false", "-nodeReuse:false", "-p:UseSharedCompilation=false"];
        var build = await NodeProgram.RunAsync([NodeProgram.DotNet, "build", Path.Combine(source, project), "--configuration", "Release", "--output", built, "--nologo", .. asItIs], scratch.Path, BuildLimit);
        Assert.True(build.ExitCode == 0, $"{commit} does not build: {build}");
        try
        {
            Directory.Move(built, folder);      // moved in one step, so that an interrupted run leaves no incomplete build
        }
        catch (IOException) when (Directory.Exists(folder))
        {
            // Another run has built it in the meantime.
        }

        return folder;
    }
}
