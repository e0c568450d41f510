using System.CommandLine;
using Actors.Hosting.Http;

namespace Actors.Node.Commands;

/// <summary><c>actors contracts</c>: lists, shows and forgets the JSON shapes that the cluster keeps for an application.</summary>
internal static class ContractsCommand
{
    public static Command Create(Terminal terminal)
    {
        const string Description = "Prints the contracts with which each new release is compared";
        var command = ClientCommand.Create(
            terminal, "contracts", Description, [], async context => terminal.Print(Table(await ListAsync(context))), hasGroup: false);
        command.Add(Show(terminal));
        command.Add(Forget(terminal));
        return command;
    }

    private static Argument<string> Name() => new("NAME") { Description = "The contract, as 'actors contracts' prints it" };

    private static async Task<IReadOnlyList<ListedContract>> ListAsync(ClientContext context) =>
        (await context.ReadAsync(ContractEndpoints.Path)).As<ContractList>().Contracts;

    private static IEnumerable<string> Table(IReadOnlyList<ListedContract> contracts) => TextTable.Lines(
    [
        ["application", "name", "versions", "stored in", "not compared"],
        .. from contract in contracts
           group contract by (contract.Application, contract.Name) into same
           orderby same.Key
           select (string[])
           [
               same.Key.Application,
               same.Key.Name,
               string.Join(", ", same.Where(each => each.Shape.Length > 0).Select(each => each.Version)),
               string.Join(", ", same.Where(each => each.Shape.Length == 0).Select(each => each.Version)),
               string.Join("; ", same.Select(each => each.NotCompared).Except([""])),
           ],
    ]);

    private static Command Show(Terminal terminal)
    {
        var name = Name();
        return ClientCommand.Create(terminal, "show", "Prints each version of a contract, oldest first", [name], async context =>
        {
            var wanted = context.Parsed.GetValue(name);
            var versions = (await ListAsync(context)).Where(each => each.Name == wanted && each.Shape.Length > 0).ToList();
            if (versions.Count == 0)
                throw new CommandException(ExitCode.Usage, $"there is no contract '{wanted}': see 'actors contracts'");
            return terminal.Print(versions.SelectMany(each => $"# {each.Application}, version {each.Version}\n{each.Shape}".Split('\n')));
        }, hasGroup: false);
    }

    private static Command Forget(Terminal terminal)
    {
        const string Description = "Forgets a contract, so that no release is compared with it";
        var name = Name();
        var version = new Argument<string?>("VERSION")
        {
            Description = "One version, or a word of the column 'stored in' [default: all]",
            DefaultValueFactory = _ => null,
        };
        var application = new Option<string?>("--application") { Description = "Needed if several have the name", HelpName = "NAME" };
        var yes = new Option<bool>("--yes") { Description = "Confirms that no stored value and no running process has this shape" };
        return ClientCommand.Create(terminal, "forget", Description, [name, version, application, yes], async context =>
        {
            var parsed = context.Parsed;
            if (!parsed.GetValue(yes))
                throw new CommandException(ExitCode.Usage, "a release that misreads values of a forgotten contract will start: add --yes");
            var query = Parameter("name", parsed.GetValue(name)) + Parameter("version", parsed.GetValue(version))
                + Parameter("application", parsed.GetValue(application));
            await context.Client.RequireAsync(HttpMethod.Delete, $"{ContractEndpoints.Path}?{query.TrimEnd('&')}");
            var forgotten = $"{parsed.GetValue(name)} {parsed.GetValue(version)}".TrimEnd();
            await terminal.Error.WriteLineAsync($"'{forgotten}' is forgotten; a process that has it records it again after a restart");
            return ExitCode.Ok;
        }, hasGroup: false);

        static string Parameter(string key, string? value) => value is null ? "" : $"{key}={Uri.EscapeDataString(value)}&";
    }
}
