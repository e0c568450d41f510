using System.Buffers;
using System.Globalization;
using System.Text;
using Actors.Hosting.Http;
using Actors.Node.Platform;
using Spectre.Console;

namespace Actors.Node.Commands;

/// <summary>The input and output of a command: values go to standard output, messages to <see cref="Error"/>.</summary>
/// <remarks>
/// Keys, values and messages come from other people. <see cref="Text"/> and <see cref="Error"/> pass them through <see cref="Visible"/>, even if the output is
/// a file, because it may be shown on a terminal later. Only <see cref="Write"/> writes bytes unchanged.
/// </remarks>
internal sealed class Terminal
{
    private static readonly TimeSpan BarInterval = TimeSpan.FromMilliseconds(100);

    // Control characters except tab and line feed, line and paragraph separators, characters that change the text direction, and the byte-order mark, which would vanish at the
    // beginning of a file. Joiners and direction marks belong to words, so they stay.
    private static readonly SearchValues<char> Steering = SearchValues.Create([
        .. Enumerable.Range(0, 0xA0).Select(c => (char)c).Where(c => char.IsControl(c) && c is not ('\t' or '\n')),
        .. "\u2028\u2029\u202A\u202B\u202C\u202D\u202E\u2066\u2067\u2068\u2069\uFEFF"]);

    private readonly Stream _output;

    /// <param name="input">Standard input.</param>
    /// <param name="output">Standard output.</param>
    /// <param name="error">Standard error.</param>
    /// <param name="isInteractive">See <see cref="IsInteractive"/>.</param>
    public Terminal(Stream input, Stream output, TextWriter error, bool isInteractive)
    {
        (Input, _output, IsInteractive) = (input, output, isInteractive);
        Text = new VisibleWriter(text => Write(Encoding.UTF8.GetBytes(text)));
        Error = new VisibleWriter(text =>
        {
            try
            {
                error.Write(text);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // If a message cannot be written, nothing can report that. Leave it out.
            }
        });
    }

    public Stream Input { get; }

    /// <summary>Standard output for text.</summary>
    public TextWriter Text { get; }

    public TextWriter Error { get; }

    /// <summary>True when a person watches the output, so that progress bars and live tables are useful.</summary>
    public bool IsInteractive { get; }

    /// <summary>The console for progress bars and live tables.</summary>
    public IAnsiConsole Screen { get; init; } = AnsiConsole.Console;

    /// <summary>Cancelled when the reader of standard output is gone. A command that only prints can then end.</summary>
    public CancellationToken Unread { get; init; }

    /// <summary>The folder where <c>actors up</c> tells other commands about its nodes.</summary>
    public string RunFolder { get; init; } = ClusterRun.DefaultFolder;

    /// <summary>The terminal of this process.</summary>
    public static Terminal OfProcess() =>
        new(Console.OpenStandardInput(), Console.OpenStandardOutput(), Console.Error, !Console.IsOutputRedirected && !Console.IsErrorRedirected)
        {
            Unread = Console.IsOutputRedirected ? PipeEnd.Watch() : CancellationToken.None,
        };

    /// <summary>Escapes each character that would control a terminal, as in JSON: ESC becomes <c>\u001b</c>. Tabs and line ends stay.</summary>
    public static string Visible(string text)
    {
        var next = text.AsSpan().IndexOfAny(Steering);
        if (next < 0)
            return text;
        var visible = new StringBuilder(text.Length + 16);
        var rest = text.AsSpan();
        for (; next >= 0; next = rest.IndexOfAny(Steering))
        {
            visible.Append(rest[..next]).Append(CultureInfo.InvariantCulture, $"\\u{(int)rest[next]:x4}");
            rest = rest[(next + 1)..];
        }

        return visible.Append(rest).ToString();
    }

    /// <summary>Writes the lines of a command's result. Returns <see cref="ExitCode.Ok"/>.</summary>
    public int Print(params IEnumerable<string> lines)
    {
        foreach (var line in lines)
            Text.WriteLine(line);
        return ExitCode.Ok;
    }

    /// <summary>Writes bytes to standard output unchanged.</summary>
    /// <exception cref="CommandException">The bytes cannot be written, for example because the disk is full.</exception>
    public void Write(ReadOnlySpan<byte> bytes)
    {
        try
        {
            _output.Write(bytes);
            _output.Flush();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(ExitCode.Unavailable, $"the output cannot be written: {(e.InnerException ?? e).Message}");
        }
    }

    /// <summary>Shows a progress bar on <see cref="Screen"/> while <paramref name="work"/> runs. The caller must await <paramref name="work"/> to see its exception.</summary>
    /// <param name="title">The text until the first progress is known.</param>
    /// <param name="length">The amount of the whole work. Above 0.</param>
    /// <param name="work">The work.</param>
    /// <param name="progress">How much of the length is done, and a text that describes it.</param>
    public async Task ShowBarAsync(string title, double length, Task work, Func<(double Done, string Text)> progress)
    {
        // The progress bar hides the cursor. Show it again when a signal ends the process.
        using var signals = Signals.BeforeEnd(() => Screen.Cursor.Show());
        await Screen.Progress()
            .Columns(new TaskDescriptionColumn(), new ProgressBarColumn(), new PercentageColumn(), new RemainingTimeColumn())
            .StartAsync(async bars =>
            {
                var bar = bars.AddTask(title, maxValue: length);
                while (await work.RunsAfterAsync(BarInterval))
                    Update();
                Update();
                if (work.IsCompletedSuccessfully)
                    bar.Value = length;

                void Update() => (bar.Value, bar.Description) = progress();
            });
    }

    /// <summary>Passes each text through <see cref="Visible"/>, one line at a time. Lines end with a line feed on each system.</summary>
    private sealed class VisibleWriter(Action<string> write) : TextWriter(CultureInfo.InvariantCulture)
    {
        public override Encoding Encoding => Encoding.UTF8;

        public override void Write(char value) => Write(value.ToString());

        public override void Write(char[] buffer, int index, int count) => Write(new string(buffer, index, count));

        public override void Write(string? value) =>
            write(Visible(value?.Replace(Environment.NewLine, "\n", StringComparison.Ordinal) ?? ""));

        public override void WriteLine(string? value) => Write(value + NewLine);

        public override Task WriteAsync(string? value) => Done(() => Write(value));

        public override Task WriteLineAsync(string? value) => Done(() => WriteLine(value));

        public override Task WriteLineAsync() => Done(WriteLine);

        private static Task Done(Action write)
        {
            write();
            return Task.CompletedTask;
        }
    }
}
