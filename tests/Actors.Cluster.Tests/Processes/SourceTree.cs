namespace Actors.Cluster.Tests;

/// <summary>The checkout that these tests were built in.</summary>
internal static class SourceTree
{
    /// <summary>For a test that may read any file.</summary>
    public static string Root => ManualPage.FileOf(".");

    /// <summary>The beginning of a command that reads only the history.</summary>
    public static string[] Git => ["git", $"--git-dir={ManualPage.FileOf(".git")}"];

    /// <summary>As everything else beside these tests was built: <c>Debug</c> or <c>Release</c>.</summary>
    public static string Configuration { get; } = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;

    /// <summary>The target framework of all projects, as their output folders and packages name it.</summary>
    public static string Framework { get; } = new DirectoryInfo(AppContext.BaseDirectory).Name;

    /// <summary>In the gate, it fails in a step that a change of <c>Actors.Application</c> would not repeat.</summary>
    public static void RequireApplicationCode() =>
        Assert.True(File.Exists(ManualPage.FileOf("src/Actors.Application/Entities/Runtime/EntityActor.cs")));

    public static void NeedsHistory(string commit) => Needs.RequireOnLinux(
        Needs.OnPath("git") && SystemTool.Succeeds([.. Git, "cat-file", "-e", commit]),
        $"git and the history of this repository back to {commit}, to build it");
}
