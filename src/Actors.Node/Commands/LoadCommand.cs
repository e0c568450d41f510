using System.CommandLine;
using System.Globalization;
using System.Text;

namespace Actors.Node.Commands;

/// <summary><c>actors load FILE</c>: writes every line as a key whose value is the number of the line.</summary>
internal static class LoadCommand
{
    private static readonly TimeSpan PlainInterval = TimeSpan.FromSeconds(2);

    public static Command Create(Terminal terminal)
    {
        var file = new Argument<string>("FILE") { Description = "A text file with lines of at most 1024 bytes, or - for standard input; empty lines are skipped" };
        var parallel = NumberOption.Create(
            "--parallel", "How many lines to send at the same time, 1 to 1024", otherwise: 400, min: 1, max: 1024);
        var retryFor = NumberOption.Create("--retry-for", "How long to try one line before the load stops, in seconds", otherwise: 30.0, min: 0.0, max: 3600.0, helpName: "SECONDS");
        var encoding = new Option<string>("--encoding")
        {
            Description = "The encoding of a file without a byte-order mark, such as windows-1252; "
                + $"{KeyLines.Bytes} loads the bytes unchanged",
            HelpName = "NAME",
            DefaultValueFactory = _ => "utf-8",
        };
        var escaped = new Option<bool>("--escaped") { Description = "The lines are output of 'scan --keys', with its escapes: \\n for a line feed, \\u001b for ESC, base64:... for bytes" };
        var description = "Writes each line of a file as a key, with its line number as the value. Repeats a line until it is "
            + "acknowledged. Equal lines are written in order, but an attempt without an answer may be applied later. The exit code is 1 "
            + "if a line was refused";
        return ClientCommand.Create(terminal, "load", description, [file, parallel, retryFor, encoding, escaped], async context =>
        {
            var (path, name) = (context.Parsed.GetValue(file)!, context.Parsed.GetValue(encoding)!);
            await using var stream = path == "-" ? terminal.Input : UserPath.Open(path);
            var isText = name != KeyLines.Bytes;
            using var lines = new StreamReader(new LineLimit(stream), isText ? EncodingOf(name) : Encoding.Latin1, isText);
            var keys = new KeyLines(isText, context.Parsed.GetValue(escaped));
            using var load = new Load(context, TimeSpan.FromSeconds(context.Parsed.GetValue(retryFor)!.Value), keys);
            var work = load.RunAsync(lines, context.Parsed.GetValue(parallel)!.Value);
            await (terminal.IsInteractive && stream.CanSeek
                ? terminal.ShowBarAsync("loading", Math.Max(1, stream.Length), work, () => (stream.Position, string.Create(CultureInfo.InvariantCulture, $"{load.Acknowledged:N0} lines, {load.Rate:N0}/s")))
                : PrintLinesAsync(terminal, load, work));
            await work;
            foreach (var complaint in load.Complaints)
                await terminal.Error.WriteLineAsync(complaint);
            if (load.Doubt is { } doubt)
                await terminal.Error.WriteLineAsync(doubt);
            await terminal.Text.WriteLineAsync(load.Summary);
            return load.NotAcknowledged > 0 ? ExitCode.Unavailable : load.Refused > 0 ? ExitCode.Negative : ExitCode.Ok;
        }, hasKeyspace: true);
    }

    private static Encoding EncodingOf(string name)
    {
        try
        {
            Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);
            return Encoding.GetEncoding(name, EncoderFallback.ExceptionFallback, new DecoderReplacementFallback($"{KeyLines.Unreadable}"));
        }
        catch (ArgumentException)
        {
            throw new CommandException(ExitCode.Usage, $"--encoding '{name}' is not a known encoding: write for example utf-16 or windows-1252");
        }
    }

    private static async Task PrintLinesAsync(Terminal terminal, Load load, Task work)
    {
        while (await work.RunsAfterAsync(PlainInterval))
            await terminal.Error.WriteLineAsync(string.Create(CultureInfo.InvariantCulture, $"{load.Acknowledged} lines acknowledged, {load.Rate:F0}/s"));
    }
}
