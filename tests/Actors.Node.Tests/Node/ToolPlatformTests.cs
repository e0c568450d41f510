using System.Diagnostics;
using Actors.Hosting.Http.Platform;
using Actors.Node.Commands;
using Actors.Node.Platform;

namespace Actors.Tests.NodeTests;

/// <summary>What the tool does in another way on each system.</summary>
public sealed class ToolPlatformTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly string _folder = Directory.CreateTempSubdirectory("actors-tool-").FullName;

    [Theory]
    [InlineData(false, "/opt/actors", "/opt/actors")]
    [InlineData(false, "/Jo's files/actors", @"'/Jo'\''s files/actors'")]
    [InlineData(true, @"C:\bin\actors.exe", @"C:\bin\actors.exe")]
    [InlineData(true, @"C:\Jo's files\actors.exe", @"& 'C:\Jo''s files\actors.exe'")]
    public void An_example_names_the_program_as_the_shell_needs_it(bool isPowerShell, string path, string typed) =>
        Assert.Equal(typed, new Shell(isPowerShell).Program(path));

    [Fact]
    public async Task A_file_is_replaced_although_a_reader_has_it_open_for_a_moment()
    {
        var file = Path.Combine(_folder, "shared");
        SharedFile.Write(file, "old");
        Task replaced;
        using (var reader = File.OpenText(file))
        {
            replaced = Task.Run(() => SharedFile.Replace(file, "new"));
            await replaced.EndsWithinAsync(TimeSpan.FromMilliseconds(200));
            Assert.Equal("old", await reader.ReadToEndAsync());
        }

        await replaced;
        Assert.Equal("new", SharedFile.Read(file));
    }

    [Fact]
    public void The_owner_can_read_a_secret_and_a_file_with_its_rights()
    {
        var (secret, other) = (Path.Combine(_folder, "secret"), Path.Combine(_folder, "other"));
        using (var file = FileRights.CreateSecret(secret))
            file.Write("one"u8);
        File.WriteAllText(other, "two");
        FileRights.Copy(secret, other);

        Assert.Equal(("one", "two"), (File.ReadAllText(secret), File.ReadAllText(other)));
        Assert.Throws<IOException>(() => FileRights.CreateSecret(secret));
    }

    [Fact]
    public void One_resume_ends_two_pauses_and_a_kill_is_known_by_its_exit_code() => WithTool(
        ["origin", "--supervised", "--http-port", $"{Ports.Free(1)[0]}"],
        tool =>
        {
            Assert.False(Processes.IsPaused(tool.Id));
            Assert.True(Processes.Pause(tool.Id) && Processes.Pause(tool.Id));
            Assert.True(SpinWait.SpinUntil(() => Processes.IsPaused(tool.Id), Patience));
            Assert.True(Processes.Resume(tool.Id));
            Assert.True(SpinWait.SpinUntil(() => !Processes.IsPaused(tool.Id), Patience));
            Assert.True(Processes.Kill(tool.Id) && tool.WaitForExit(Patience));
            Assert.Equal(Processes.KilledCode, tool.ExitCode);
        });

    [Fact, Gate]
    public void Up_ends_in_order_when_its_reader_ends() => WithTool(
        ["up", "--nodes", "1", "--data", _folder, "--port", $"{Ports.Free(1)[0]}", "--http-port", $"{Ports.Free(1)[0]}"],
        tool =>
        {
            Assert.Equal($"the data of this cluster is in {_folder}", tool.StandardOutput.ReadLine());
            Assert.Matches(@"^n1 .*:\d+$", tool.StandardOutput.ReadLine());
            tool.StandardOutput.Close();
            Assert.True(tool.WaitForExit(Patience));
            Assert.Equal(ExitCode.Ok, tool.ExitCode);
            Assert.DoesNotContain("Unhandled exception", File.ReadAllText(Path.Combine(_folder, "n1.log")), StringComparison.Ordinal);
        });

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private void WithTool(string[] arguments, Action<Process> check)
    {
        using var tool = Process.Start(new ProcessStartInfo("dotnet", ["exec", typeof(Cli).Assembly.Location, .. arguments])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            Environment = { ["XDG_DATA_HOME"] = _folder },
        })!;
        try
        {
            check(tool);
        }
        finally
        {
            tool.Kill();
        }
    }
}
