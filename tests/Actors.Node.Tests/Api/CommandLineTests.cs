using System.CommandLine;
using Actors.Node.Commands;

namespace Actors.Tests.Api;

/// <summary>The commands of the program with all that they take.</summary>
[Trait("Part", "checks")]
public sealed class CommandLineTests
{
    [Fact]
    public void The_commands_arguments_and_options_are_the_approved_ones()
    {
        var terminal = new Terminal(Stream.Null, Stream.Null, TextWriter.Null, isInteractive: false);
        Approved.Require("CommandLine", Lines(Cli.Root(terminal), ""), "Scripts that were written for a release must still run.");
    }

    private static IEnumerable<string> Lines(Command command, string parent)
    {
        var path = $"{parent}{command.Name}";
        var options = command.Options.Where(option => !option.Hidden).OrderBy(option => option.Name, StringComparer.Ordinal)
            .SelectMany(option => option.Aliases.Order(StringComparer.Ordinal).Prepend(option.Name).Select(name => $"{path} {name} {Values(option.Arity, "VALUE")}".TrimEnd() + (option.Required ? " (required)" : "")));
        return
        [
            path,
            .. command.Arguments.Select((argument, i) => $"{path} (argument {i + 1}) {Values(argument.Arity, argument.Name)}"),
            .. options,
            .. command.Subcommands.Where(sub => !sub.Hidden).OrderBy(sub => sub.Name, StringComparer.Ordinal).SelectMany(sub => Lines(sub, $"{path} ")),
        ];
    }

    private static string Values(ArgumentArity arity, string name) => (arity.MinimumNumberOfValues, arity.MaximumNumberOfValues) switch
    {
        (_, 0) => "",
        (1, 1) => name,
        (0, 1) => $"[{name}]",
        (0, _) => $"[{name}...]",
        _ => $"{name}...",
    };
}
