using System.ComponentModel;
using System.Diagnostics;
using System.Text.Json.Nodes;
using Actors.Hosting;
using Actors.Hosting.Configuration;
using Actors.Node.Commands;

namespace Actors.Node.Up;

/// <summary>The user's own program, which <c>actors up --project</c> runs as each node.</summary>
/// <param name="Assembly">The file that <c>dotnet</c> runs.</param>
/// <param name="Folder">The folder of its project.</param>
/// <param name="WebPort">The port of the first node's own web server. Null for a program without one.</param>
internal sealed record Application(string Assembly, string Folder, int? WebPort)
{
    /// <summary>Builds a project. The build prints to the terminal by itself.</summary>
    /// <param name="project">A project file, or a folder with one.</param>
    /// <param name="webPort">Counts only for a project of ASP.NET Core.</param>
    /// <param name="scratch">A folder for the result of the build.</param>
    /// <exception cref="CommandException">There is no such project, or it does not build.</exception>
    public static async Task<Application> BuildAsync(string project, int webPort, string scratch)
    {
        var (file, result) = (FileOf(project), Path.Combine(scratch, "build.result"));
        var build = await RunDotNetAsync(
            "build", file, "-target:Build", "-getProperty:TargetPath,OutputType,UsingMicrosoftNETSdkWeb", $"-getResultOutputFile:{result}");
        if (build.ExitCode != 0)
            throw new CommandException(ExitCode.Usage, $"--project {project} does not build: correct the errors above");
        var built = JsonNode.Parse(await File.ReadAllTextAsync(result))!["Properties"]!;
        File.Delete(result);
        return (string?)built["TargetPath"] is { Length: > 0 } assembly && (string?)built["OutputType"] != "Library"
            ? new Application(assembly, Path.GetDirectoryName(file)!, (string?)built["UsingMicrosoftNETSdkWeb"] == "true" ? webPort : null)
            : throw new CommandException(ExitCode.Usage, $"--project {project} cannot run: name a program with one target framework");
    }

    /// <summary>Where the nodes keep their data without <c>--data</c>.</summary>
    /// <exception cref="CommandException">There is no such project.</exception>
    public static string DataFolderOf(string project) => Path.Combine(Path.GetDirectoryName(FileOf(project))!, "data", "up");

    public ProcessStartInfo StartOf(PlannedNode node)
    {
        var start = new ProcessStartInfo("dotnet", ["exec", Assembly]);
        start.Environment[NodeConfiguration.FileKey] = node.ConfigFile;
        start.Environment[Supervisor.Variable] = "1";
        start.Environment["DOTNET_CONTENTROOT"] = Folder;
        start.Environment["ASPNETCORE_URLS"] = node.WebUrl;
        start.Environment.TryAdd("DOTNET_ENVIRONMENT", Environment.GetEnvironmentVariable("ASPNETCORE_ENVIRONMENT") ?? "Development");
        return start;
    }

    private static string FileOf(string project) =>
        (Directory.Exists(project) ? Directory.GetFiles(project, "*.??proj") : [project]) is [var file]
        && file.EndsWith("proj", StringComparison.Ordinal) && File.Exists(file)
            ? Path.GetFullPath(file)
            : throw new CommandException(ExitCode.Usage, $"--project {project}: name a project file, or a folder with exactly one");

    private static async Task<ProcessExitStatus> RunDotNetAsync(params string[] arguments)
    {
        try
        {
            return await Process.RunAsync("dotnet", arguments);
        }
        catch (Win32Exception)
        {
            throw new CommandException(ExitCode.Usage, "--project needs the .NET SDK: put 'dotnet' on the PATH");
        }
    }
}
