using System.Diagnostics;
using System.Text;

namespace Actors.Cluster.Tests;

/// <summary>Commands in a shell and on a terminal: pipes that close, disks that are full, Ctrl-C.</summary>
[Collection(nameof(MostlyWaiting))]
[Gate]
public class ShellTests(ITestOutputHelper output)
{
    private const string HideCursor = "\u001b[?25l";
    private const string ShowCursor = "\u001b[?25h";
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    [LongFact]
    public Task A_command_ends_when_its_pipe_closes_and_names_a_full_disk_in_one_line() => RealUp.WithAsync(output, async (up, folder) =>
    {
        Needs.GnuTools();
        await up.WholeAsync();
        await up.CommandAsync("put", "a", "x").SucceedsAsync();
        var key = (await up.CommandAsync("scan")).Output;
        Assert.Equal("a\tx\n", key);

        // No more changes happen, so the watch has no reason to write.
        var watch = await ShellAsync("\"$@\" watch --after 0 --at $AT | head -1; echo ${PIPESTATUS[0]}");
        Assert.EndsWith("\tput\ta\tx\n0\n", watch.Output, StringComparison.Ordinal);
        foreach (var command in (string[])["get a", "scan", "status"])
        {
            var full = await ShellAsync($"\"$@\" {command} --at $AT > /dev/full");
            Assert.Equal((3, "the output cannot be written: No space left on device\n"), (full.ExitCode, full.Error));
        }

        await ShellAsync("\"$@\" get missing --at $AT 2> /dev/full").FailsAsync(1);

        Task<CommandResult> ShellAsync(string line) =>
            NodeProgram.RunAsync(["timeout", "60", "env", $"AT={string.Join(',', up.Urls)}", "bash", "-c", line, "bash", .. NodeProgram.Built], folder.Path);
    }, keepsData: false);

    [SkippableFact]
    public async Task Ctrl_C_leaves_a_terminal_with_its_cursor()
    {
        Needs.GnuTools();
        using var folder = new Scratch();
        // Tests that run as a background job ignore SIGINT, and so would the command without env.
        var command = string.Join(' ', NodeProgram.Built.Select(word => $"'{word}'"));
        using var terminal = new Process { StartInfo = NodeProgram.StartInfo(["script", "--quiet", "--flush", "--command", $"exec env --default-signal=INT {command} simulate --seeds 1-100000000", "/dev/null"], folder.Path) };
        terminal.StartInfo.Environment["TERM"] = "xterm";
        terminal.StartInfo.RedirectStandardInput = true;
        terminal.StartInfo.RedirectStandardOutput = true;
        terminal.Start();
        try
        {
            using var limit = new CancellationTokenSource(Limit);
            var screen = new StringBuilder();
            var part = new char[4096];
            while (await terminal.StandardOutput.ReadAsync(part, limit.Token) is > 0 and var count)
            {
                var isFirst = !screen.ToString().Contains(HideCursor, StringComparison.Ordinal);
                screen.Append(part, 0, count);
                if (!isFirst || !screen.ToString().Contains(HideCursor, StringComparison.Ordinal))
                    continue;
                await terminal.StandardInput.WriteAsync('\u0003');
                await terminal.StandardInput.FlushAsync(limit.Token);
            }

            var text = screen.ToString();
            Assert.True(text.LastIndexOf(ShowCursor, StringComparison.Ordinal) > text.LastIndexOf(HideCursor, StringComparison.Ordinal), text.Replace('\u001b', '^'));
        }
        finally
        {
            terminal.Kill(entireProcessTree: true);
        }
    }
}
