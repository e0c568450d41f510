namespace Actors.Cluster.Tests;

/// <summary>A repository with the real <c>.ci/run</c> and two test projects. Scripts stand in for the tools, and log their calls.</summary>
/// <remarks>A tool fails while a file says so, as in "Two fails". It edits a source while a file says "Two edits".</remarks>
internal sealed class SmallCheckout : IDisposable
{
    private const string Tool = """
        #!/usr/bin/env bash
        case "$(basename "$0") $*" in
          'lint csharp') call=format ;;
          'dotnet build'*) call=build; echo "$*" >../build ;;
          'dotnet tests/Museum/'*'--protocol application'*) call=museum-applications ;;
          'dotnet tests/Museum/'*) call=museum ;;
          'dotnet test '*Part=*) call=${4#*Part=} ;;
          'dotnet test '*) call=$(basename "$2" .Tests.dll); echo "$4" >"../$call.filter"; cp "$ACTORS_UNREAD_FILES" "../$call.unread" ;;
          *) exit 0 ;;
        esac
        echo "$call" >>../calls
        if grep -rqs "$call edits" src docs tests; then echo >>src/Library/Code.cs; fi
        failed=$(grep -rsx "$call fails" src docs tests | wc -l)
        case $call in
          checks | manual | applications | One | Two) echo "Failed: $failed, Passed: 10, Skipped: 0, Total: 10" ;;
          museum*) echo "3 mistakes caught, $failed not caught" ;;
        esac
        exit "$failed"
        """;

    private static readonly string[] Parts = ["checks", "manual", "applications"];

    private readonly Scratch _scratch = new();

    public SmallCheckout()
    {
        Needs.GnuTools();
        Needs.RequireOnLinux(Needs.OnPath("git"), "git");
        foreach (var file in (string[])[".ci/run", ".ci/steps.sh", ".ci/cache.sh", ".ci/unread", ".gitignore"])
            Write(file, ManualPage.Read(file));
        string[] tools = [".ci/lint", ".ci/left-out", "../tools/dotnet", "../tools/apt-get", "../tools/dpkg-query", "../tools/node"];
        foreach (var tool in tools)
            Write(tool, Tool);
        SystemTool.Run(["chmod", "+x", .. tools.Concat([".ci/run", ".ci/unread"]).Select(PathOf)]);
        WriteProject("src/Library");
        WriteProject("src/Tool", "../Library/Library.csproj");
        WriteProject("src/Unused");
        WriteProject("src/Actors.Application", "../Library/Library.csproj");
        WriteProject("tests/Museum/Actors.Museum.Runner", "../../../src/Actors.Application/Actors.Application.csproj");
        WriteProject("tests/One.Tests", "../../src/Actors.Application/Actors.Application.csproj");
        WriteProject("tests/Two.Tests", @"..\..\src\Tool\Tool.csproj; ../../src/Unused/**/*.txt", "../../docs/shown.md", "embedded.md");
        WriteProject("tests/Two.Tests/Nested");
        WriteProject("src/Imported");
        Write("tests/Two.Tests/obj/project.assets.json", """{ "msbuildProject": "../../src/Imported/Imported.csproj" }""");
        Write("tests/Removed.Tests/bin/Removed.Tests.dll", "");
        Write("docs/page.md", "");
        Write("tests/One.Tests/Code.cs", string.Join('\n', Parts.Select(part => $"""[Trait("Part", "{part}")]""")));
        Git("init", "--quiet");
        Commit();
    }

    /// <summary>The arguments of the last build.</summary>
    public string LastBuild => File.ReadAllText(_scratch.File("build"));

    /// <summary>The filter of a project's last step, or the files that this step must not read.</summary>
    /// <param name="kind">"filter" or "unread".</param>
    public string[] Last(string project, string kind) => File.ReadAllLines(_scratch.File($"{project}.{kind}"));

    public string PathOf(string file) => Path.GetFullPath(file, _scratch.File("checkout"));

    public void Write(string file, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(PathOf(file))!);
        File.WriteAllText(PathOf(file), text);
    }

    public void Commit()
    {
        Git("add", "--all");
        Git("-c", "user.name=test", "-c", "user.email=test@localhost", "commit", "--quiet", "--allow-empty", "--message", "Change");
    }

    /// <summary>Returns the calls in alphabetical order, and the last line of the output.</summary>
    /// <param name="command">A line for the shell.</param>
    public async Task<(string Calls, string Summary)> RunAsync(string command = ".ci/run")
    {
        Write("../calls", "");
        string[] shell = ["bash", "-c", $"unset CI; PATH=$PWD/../tools:$PATH; {command}"];
        var result = await NodeProgram.RunAsync(shell, PathOf("."));
        var summary = result.Output.TrimEnd().Split('\n')[^1];
        Assert.True(result.ExitCode == (summary.EndsWith(" 0 failed", StringComparison.Ordinal) ? 0 : 1), $"{result}");
        var calls = await File.ReadAllLinesAsync(_scratch.File("calls"));
        return (string.Join(' ', calls.Order(StringComparer.OrdinalIgnoreCase)), summary);
    }

    public void Dispose() => _scratch.Dispose();

    private void WriteProject(string folder, params string[] includes)
    {
        Write($"{folder}/{Path.GetFileName(folder)}.csproj", string.Concat(includes.Select(path => $"<Item Include=\"{path}\" />\n")));
        Write($"{folder}/Code.cs", "");
    }

    private void Git(params string[] arguments) => SystemTool.Run(["git", "-C", PathOf("."), .. arguments]);
}
