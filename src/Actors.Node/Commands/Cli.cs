using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Parsing;
using Actors.Hosting.Configuration;

namespace Actors.Node.Commands;

/// <summary>Runs a command line, and explains a wrong one.</summary>
internal static class Cli
{
    /// <summary>Runs one command line and returns its exit code.</summary>
    public static Task<int> RunAsync(Terminal terminal, params string[] arguments) => RunAsync(terminal, CancellationToken.None, arguments);

    /// <summary>Runs one command line until it ends, or until <paramref name="stop"/> ends a command that serves.</summary>
    public static async Task<int> RunAsync(Terminal terminal, CancellationToken stop, params string[] arguments)
    {
        try
        {
            return await RunAsync(terminal, Root(terminal), arguments, stop);
        }
        catch (OperationCanceledException) when (terminal.Unread.IsCancellationRequested)
        {
            return ExitCode.Ok;      // the reader of the output has closed it
        }
        catch (Exception e) when (Failure.Of(e) is { } failure)
        {
            await terminal.Error.WriteLineAsync(failure.Message);
            return failure.ExitCode;
        }
    }

    private static async Task<int> RunAsync(Terminal terminal, Command root, string[] arguments, CancellationToken stop)
    {
        if (arguments is [] or ["--help" or "-h" or "-?"])
        {
            await terminal.Text.WriteAsync(CommandOverview.Text(terminal), CancellationToken.None);
            return ExitCode.Ok;
        }

        // Response files (@file) are off, because a value may begin with @.
        var parsed = root.Parse(arguments, new ParserConfiguration { ResponseFileTokenReplacer = null });
        if (parsed.Errors.Count > 0)
        {
            var what = parsed.UnmatchedTokens.Count > 0 ? Unmatched(parsed, arguments) : parsed.Errors[0].Message;
            throw new CommandException(ExitCode.Usage, $"{what} See: {Usage(parsed)} --help");
        }

        return await parsed.InvokeAsync(new InvocationConfiguration
        {
            Output = terminal.Text,
            Error = terminal.Error,
            EnableDefaultExceptionHandler = false,
            ProcessTerminationTimeout = null,    // 'up' and 'node' handle signals themselves; the others end at once
        }, stop);
    }

    /// <summary>Explains the first word that is not allowed at its place, and suggests a known one.</summary>
    private static string Unmatched(ParseResult parsed, string[] arguments)
    {
        var (word, command) = (parsed.UnmatchedTokens[0], parsed.CommandResult.Command);
        var isOption = word.StartsWith('-');
        if (isOption && word == arguments[0] && command.Subcommands.Count == 0)
            return $"'{word}' must come after the command: write {Usage(parsed)} ... {word}.";
        if (!isOption && command.Subcommands.Count == 0)
            return $"'{word}' is one argument too many: a text with spaces needs quotes.";
        var known = command.Options.Select(option => option.Name).Concat(isOption ? [] : command.Subcommands.Select(sub => sub.Name));
        return Nearest.To(word, known) is { } meant ? $"'{word}' is not {(isOption ? "an option" : "a command")} here: did you mean {meant}?" : $"'{word}' is not a command or option here.";
    }

    internal static Command Root(Terminal terminal)
    {
        var root = new Command("actors", CommandOverview.Description) { new HelpOption(), new VersionOption() };
        foreach (var command in CommandOverview.Sections(terminal).SelectMany(section => section.Commands))
            root.Add(command);
        return root;
    }

    private static string Usage(ParseResult parsed)
    {
        var names = new List<string>();
        for (SymbolResult? at = parsed.CommandResult; at is CommandResult command; at = at.Parent)
            names.Insert(0, command.Command.Name);
        return string.Join(' ', names);
    }
}
