using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Parsing;
using Actors.Hosting.Configuration;
using Actors.Node.Example;
using Actors.Node.Network;

namespace Actors.Node.Commands;

/// <summary>The command line: all commands and their exit codes.</summary>
internal static class Cli
{
    private const string Examples = """
        Examples:
          actors up                         starts a cluster of three nodes; leave it running
          actors put greeting hello         prints the revision
          actors get greeting               prints hello
          actors kill n1                    kill -9; the others continue
          actors status                     who is primary now?
          actors start n1                   and back again

        Exit codes: 0 done; 1 the answer is no (no such key, another value); 2 wrong command or setting; 3 not available, or result unknown.
        """;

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
        if (arguments.Length == 0)
            arguments = ["--help"];
        // Response files (@file) are off, because a value may begin with @.
        var parsed = root.Parse(arguments, new ParserConfiguration { ResponseFileTokenReplacer = null });
        if (parsed.Errors.Count > 0)
        {
            var what = parsed.UnmatchedTokens.Count > 0 ? Unmatched(parsed, arguments) : parsed.Errors[0].Message;
            throw new CommandException(ExitCode.Usage, $"{what} See: {Usage(parsed)} --help");
        }

        var exitCode = await parsed.InvokeAsync(new InvocationConfiguration
        {
            Output = terminal.Text,
            Error = terminal.Error,
            EnableDefaultExceptionHandler = false,
            ProcessTerminationTimeout = null,    // 'up' and 'node' handle signals themselves; the others end at once
        }, stop);
        if (arguments is ["--help" or "-h" or "-?"])
            await terminal.Text.WriteLineAsync(Examples);
        return exitCode;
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

    internal static Command Root(Terminal terminal) => new("actors", "Replication for Akka.NET: starts a key-value cluster of real processes, and works with it.")
    {
        new HelpOption(),
        new VersionOption(),
        UpCommand.Create(terminal),
        NodeCommand.Create(terminal),
        CertsCommand.Create(terminal),
        TokenCommand.Create(terminal),
        PutCommand.Create(terminal),
        GetCommand.Create(terminal),
        DeleteCommand.Create(terminal),
        CasCommand.Create(terminal),
        IncrCommand.Create(terminal),
        TransactionCommand.Create(terminal),
        ExpiryCommand.Create(terminal),
        LeaseCommands.Create(terminal),
        ScanCommand.Create(terminal),
        WatchCommand.Create(terminal),
        BroadcastCommand.Create(terminal),
        ListenCommand.Create(terminal),
        LoadCommand.Create(terminal),
        StatusCommand.Create(terminal),
        NodesCommand.Create(terminal),
        KillCommand.Create(terminal),
        StopCommand.Create(terminal),
        StartCommand.Create(terminal),
        RestartCommand.Create(terminal),
        TransferCommand.Create(terminal),
        MembersCommand.Join(terminal),
        MembersCommand.Remove(terminal),
        GroupCommand.Create(terminal),
        CatalogCommands.Keyspace(terminal),
        ShardsCommand.Create(terminal),
        BalanceCommand.Create(terminal),
        BacklogCommand.Create(terminal),
        StateCommand.Create(terminal),
        JournalCommand.Create(terminal),
        ProjectionsCommand.Create(terminal),
        BackupCommand.Create(terminal),
        BackupsCommand.Create(terminal),
        RestoreCommand.Create(terminal),
        VerifyCommand.Create(terminal),
        ReplaceStateCommand.Create(terminal),
        PurgeCommand.Create(terminal),
        RepairCommand.Create(terminal),
        AcceptLossCommand.Create(terminal),
        EdgeCommand.Create(terminal),
        DistributionCommand.Create(terminal),
        DistributionCommand.Invalidate(terminal),
        SigningCommands.Sign(terminal),
        ReportCommands.Edges(terminal),
        ReportCommands.Budget(terminal),
        ReportCommands.Logs(terminal),
        DnsCommand.Create(terminal),
        OriginCommand.Create(terminal),
        SimulateCommand.Create(terminal),
        PlanCommand.Create(terminal),
    };

    private static string Usage(ParseResult parsed)
    {
        var names = new List<string>();
        for (SymbolResult? at = parsed.CommandResult; at is CommandResult command; at = at.Parent)
            names.Insert(0, command.Command.Name);
        return string.Join(' ', names);
    }
}
