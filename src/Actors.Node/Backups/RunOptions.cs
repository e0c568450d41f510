using System.CommandLine;
using System.CommandLine.Parsing;
using Actors.Hosting.Http;
using Actors.Node.Commands;

namespace Actors.Node.Backups;

/// <summary>The options that <c>backup</c> and <c>restore</c> share: what to take, and the target.</summary>
/// <param name="kind">"backup" or "restore".</param>
/// <param name="place">The name of the option for the target.</param>
/// <param name="own">The further options of that command.</param>
internal sealed class RunOptions(string kind, string place, params Option[] own)
{
    private static readonly string[] Scopes = ["all", "keyspace", "group", "journal"];

    private readonly TargetOptions _target = new();

    public IReadOnlyList<Option> All => field ??=
    [
        new Option<bool>("--all") { Description = "All durable groups, keyspaces, journals and distributions", Arity = ArgumentArity.Zero },
        new Option<string?>("--keyspace") { Description = "One keyspace", HelpName = "NAME" },
        new Option<string?>("--journal") { Description = "The groups of one journal, by the name of the first", HelpName = "NAME" },
        new Option<string?>(place) { Description = TargetOptions.Description, HelpName = "TARGET" },
        .. own,
        _target.KeyFile,
        _target.Endpoint,
    ];

    public NewRun OrderOf(ParseResult parsed) => Array.FindAll(Scopes, scope => IsGiven(parsed, $"--{scope}")) switch
    {
        ["all"] => new(kind) { Scope = "all" },
        [var scope] when parsed.GetValue<string>($"--{scope}") is [_, ..] name => new(kind) { Scope = scope, Name = name },
        _ => throw new CommandException(
            ExitCode.Usage, $"give one of --all, --keyspace NAME, --group NAME and --journal NAME, or a FILE. See: actors {kind} --help"),
    };

    public async Task<BackupEntry> RunAsync(ClientContext context, NewRun order)
    {
        using var local = _target.Open(context.Parsed, place);
        return Answer.Read((await RemoteRun.RunAsync(context, order, local)).Single);
    }

    /// <summary>Refuses the options that mean nothing for a backup file.</summary>
    public void RefuseWith(string file, ParseResult parsed, params string[] except)
    {
        if (All.FirstOrDefault(option => !except.Contains(option.Name) && IsGiven(parsed, option.Name)) is not { } given)
            return;
        throw new CommandException(ExitCode.Usage, file.StartsWith('-')
            ? $"'{file}' is not an option here. See: actors {kind} --help"
            : $"{given.Name} is not for a backup file such as '{file}': name a folder with {place}");
    }

    private static bool IsGiven(ParseResult parsed, string option) => parsed.GetResult(option) is OptionResult { Implicit: false };
}
