using Actors.Node.Commands;
using CsCheck;

namespace Actors.Tests.NodeTests;

/// <summary>What commands print, and when they stop.</summary>
public sealed class TerminalTests : CommandTest
{
    private const string Steering = "\u001b]0;title\u0007\u009b31m\u202egpj";
    private const string Visible = @"\u001b]0;title\u0007\u009b31m\u202egpj";

    [Fact, Gate]
    public async Task Text_from_others_cannot_control_the_terminal()
    {
        await RunAsync("put", Steering, Steering);
        Assert.Equal($"{Visible}\t{Visible}\n", (await RunAsync("scan")).Output);
        Assert.Equal($"1\tput\t{Visible}\t{Visible}\n", (await RunAsync("watch", "--after", "0", "--count", "1")).Output);
        Assert.Equal($"the key is at revision 1; its value is '{Visible}'\n", (await RunAsync("cas", Steering, "other", "x")).Error);
        Assert.DoesNotContain((await RunAsync("scan", "--json")).Output, IsSteering);
        Assert.DoesNotContain((await RunAsync("watch", "--json", "--after", "0", "--count", "1")).Output, IsSteering);
        Assert.Equal(Steering, (await RunAsync("get", Steering)).Output);
        Assert.DoesNotContain((await RunAsync(["\u001b[2Jx"])).Error, IsSteering);
    }

    [Fact]
    public void Every_printed_text_can_be_read_back() => Gen.String.Sample(text =>
    {
        var clean = new string([.. text.Where(c => !char.IsSurrogate(c))]);
        var printed = Terminal.Visible(EscapedText.Escape(clean));
        Assert.DoesNotContain(printed, IsSteering);
        Assert.Equal(clean, System.Text.Encoding.UTF8.GetString(EscapedText.Parse(printed)));
    });

    [Theory]
    [InlineData("Ünïcödé 二 👩‍👧 שלום\u200f می\u200cخواهم")]
    [InlineData("a\tb\nc")]
    public void Words_of_every_language_are_printed_unchanged(string text) => Assert.Same(text, Terminal.Visible(text));

    [Fact]
    public async Task A_value_on_standard_input_is_read_up_to_its_limit()
    {
        using var input = new MemoryStream(new byte[10_000_000]);
        Assert.Equal((2, "", "the value on standard input is over the limit of 65536 bytes\n"), await RunAsync(["put", "a", "-", "--at", Node.Url], input));
        Assert.Equal(65_537, input.Position);
        Assert.Equal(0, (await RunAsync(["put", "a", "-", "--at", Node.Url], new MemoryStream(new byte[65_536]))).ExitCode);
    }

    [Fact]
    public async Task A_watch_ends_when_its_reader_is_gone()
    {
        await Node.PutAsync("a", "1");
        using var gone = new CancellationTokenSource();
        using var terminal = new TestTerminal(Folder, unread: gone.Token);
        var watch = Cli.RunAsync(terminal.Terminal, "watch", "--after", "0", "--at", Node.Url);
        await terminal.OutputAsync("1\tput\ta\t1\n");
        Assert.False(watch.IsCompleted);
        await gone.CancelAsync();
        Assert.Equal((0, ""), (await watch.WaitAsync(TimeSpan.FromSeconds(5)), terminal.Error));
    }

    [Fact, Gate]
    public async Task A_scan_fetches_no_more_pages_when_its_reader_is_gone()
    {
        for (var i = 0; i < 1005; i++)
            await Node.PutAsync($"k{i:0000}", "x");
        using var gone = new CancellationTokenSource();
        var output = new ActingStream(gone.Cancel);
        var terminal = new Terminal(Stream.Null, output, TextWriter.Null, isInteractive: false) { Unread = gone.Token };
        Assert.Equal(0, await Cli.RunAsync(terminal, "scan", "--at", Node.Url));
        Assert.Equal(1, output.Writes);
    }

    [Fact]
    public async Task A_full_disk_ends_every_command_in_one_line()
    {
        await Node.PutAsync("a", "1");
        foreach (var line in (string[])["get a", "scan", "put a b", "incr a2", "watch --after 0", "group list", "status", "status --json", "--help"])
        {
            var error = new StringWriter { NewLine = "\n" };
            var terminal = new Terminal(Stream.Null, new ActingStream(() => throw new IOException("No space left on device")), error, isInteractive: false);
            Assert.Equal(3, await Cli.RunAsync(terminal, line == "--help" ? [line] : [.. line.Split(' '), "--at", Node.Url]));
            Assert.Equal("the output cannot be written: No space left on device\n", error.ToString());
        }
    }

    private static bool IsSteering(char c) => (char.IsControl(c) && c is not ('\t' or '\n')) || c is (>= '\u202a' and <= '\u202e') or (>= '\u2066' and <= '\u2069') or '\u2028' or '\u2029' or '\ufeff';

    /// <summary>Does something at each write.</summary>
    private sealed class ActingStream(Action act) : MemoryStream
    {
        public int Writes { get; private set; }

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            Writes++;
            act();
        }
    }
}
