using System.ComponentModel;
using System.Diagnostics;
using System.Text.Json.Nodes;
using Actors.Hosting;
using Actors.Hosting.Configuration;
using Actors.Node.Commands;

namespace Actors.Node.Up;

/// <summary>The user's own program, which <c>actors up --project</c> runs as each node.</summary>
/// <param name="Assembly">The file that <c>dotnet</c> runs.</param>
/// <param name="Project">Its project file.</param>
/// <param name="WebPort">The port of the first node's own web server. Null for a program without one.</param>
internal sealed record Application(string Assembly, string Project, int? WebPort)
{
    public string Folder => Path.GetDirectoryName(Project)!;

    /// <summary>For the later builds of this run. Beside the usual output, the project does not take them for sources.</summary>
    public string Builds => $"{Path.GetDirectoryName(Assembly)}-up-{Environment.ProcessId}";

    /// <summary>Builds a project. The build prints to the terminal by itself.</summary>
    /// <param name="project">A project file, or a folder with one.</param>
    /// <param name="webPort">Counts only for a project of ASP.NET Core.</param>
    /// <param name="scratch">A folder for the result of the build.</param>
    /// <param name="options">More options of the build.</param>
    /// <exception cref="CommandException">There is no such project, or it does not build.</exception>
    public static async Task<Application> BuildAsync(string project, int webPort, string scratch, params string[] options)
    {
        var (file, result) = (FileOf(project), Path.Combine(scratch, "build.result"));
        var build = await RunDotNetAsync(
        [
            "build", file, "-target:Build", "-getProperty:TargetPath,OutputType,UsingMicrosoftNETSdkWeb", $"-getResultOutputFile:{result}",
            .. options,
        ]);
        if (build.ExitCode != 0)
            throw new CommandException(ExitCode.Usage, $"--project {project} does not build: correct the errors above");
        var built = JsonNode.Parse(await File.ReadAllTextAsync(result))!["Properties"]!;
        File.Delete(result);
        return (string?)built["TargetPath"] is { Length: > 0 } assembly && (string?)built["OutputType"] != "Library"
            ? new Application(assembly, file, (string?)built["UsingMicrosoftNETSdkWeb"] == "true" ? webPort : null)
            : throw new CommandException(ExitCode.Usage, $"--project {project} cannot run: name a program with one target framework");
    }

    /// <summary>Builds into a new folder below <paramref name="builds"/>, because the other nodes still run the old files.</summary>
    /// <returns>The new assembly.</returns>
    /// <exception cref="CommandException">The project does not build.</exception>
    public static async Task<string> BuildAgainAsync(string project, string builds)
    {
        var output = Directory.CreateDirectory(Path.Combine(builds, Guid.NewGuid().ToString("N")[..8])).FullName;
        return (await BuildAsync(project, webPort: 0, output, "--output", output)).Assembly;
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
