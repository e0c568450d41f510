using System.CommandLine;
using System.Text;
using Actors.Node.Example;
using Actors.Node.Kubernetes;
using Actors.Node.Network;

namespace Actors.Node.Commands;

/// <summary>All commands by their task, as <c>actors --help</c> shows them.</summary>
internal static class CommandOverview
{
    public const string Description = "Replication for Akka.NET: starts a cluster of real processes, and works with it.";

    private const string Examples = """
        Examples:
          actors up                         starts a cluster of three nodes; leave it running
          actors up --project .             does the same with your application
          actors put greeting hello         prints the revision
          actors get greeting               prints hello
          actors kill n1                    kill -9; the others continue
          actors status                     who is primary now?
          actors start n1                   and back again

        Exit codes: 0 done; 1 the answer is no (no such key, another value); 2 wrong command or setting;
        3 not available, or result unknown.
        """;

    public static Section[] Sections(Terminal terminal) =>
    [
        Section.Of("Start here", terminal,
        [
            UpCommand.Create, StatusCommand.Create, PutCommand.Create, GetCommand.Create, KillCommand.Create,
        ]),
        Section.Of("Look into an application", terminal,
        [
            EntityCommand.Create, IndexesCommand.Create, JournalCommand.Create, ProjectionsCommand.Create, StateCommand.Create,
            BacklogCommand.Create, ContractsCommand.Create, TopicCommand.Create,
        ]),
        Section.Of("Keys and messages", terminal,
        [
            DeleteCommand.Create, ScanCommand.Create, WatchCommand.Create, CasCommand.Create, IncrCommand.Create,
            TransactionCommand.Create, ExpiryCommand.Create, LoadCommand.Create, LeaseCommands.Create, BroadcastCommand.Create,
            ListenCommand.Create,
        ]),
        Section.Of("Run nodes", terminal,
        [
            NodeCommand.Create, NodesCommand.Create, StartCommand.Create, StopCommand.Create, RestartCommand.Create,
            CertsCommand.Create, TokenCommand.Create, KubernetesCommand.Create,
        ]),
        Section.Of("Groups and keyspaces", terminal,
        [
            GroupCommand.Create, CatalogCommands.Keyspace, ShardsCommand.Create, BalanceCommand.Create, RegionsCommand.Create,
            TransferCommand.Create, MembersCommand.Join, MembersCommand.Remove,
        ]),
        Section.Of("Back up and repair", terminal,
        [
            BackupCommand.Create, BackupsCommand.Create, RestoreCommand.Create, VerifyCommand.Create, RepairCommand.Create,
            ReplaceStateCommand.Create, AcceptLossCommand.Create, PurgeCommand.Create,
        ]),
        Section.Of("CDN", terminal,
        [
            EdgeCommand.Create, DistributionCommand.Create, DistributionCommand.Invalidate, SigningCommands.Sign, ReportCommands.Edges,
            ReportCommands.Budget, ReportCommands.Logs, DnsCommand.Create, OriginCommand.Create,
        ]),
        Section.Of("Plan and simulate", terminal,
        [
            PlanCommand.Create, SimulateCommand.Create,
        ]),
    ];

    public static string Text(Terminal terminal)
    {
        var text = new StringBuilder().AppendLine(Description).AppendLine()
            .AppendLine("Usage: actors COMMAND [options]. See also: actors COMMAND --help, and actors --version").AppendLine();
        var sections = Sections(terminal);
        var width = sections.SelectMany(section => section.Commands).Max(command => command.Name.Length) + 2;
        foreach (var (heading, commands) in sections)
        {
            text.Append(heading).AppendLine(":");
            foreach (var command in commands)
                text.Append("  ").Append(command.Name.PadRight(width)).AppendLine(command.Description?.Split(". ")[0]);
            text.AppendLine();
        }

        return text.AppendLine(Examples).ToString();
    }

    internal sealed record Section(string Heading, Command[] Commands)
    {
        public static Section Of(string heading, Terminal terminal, Func<Terminal, Command>[] commands) =>
            new(heading, Array.ConvertAll(commands, create => create(terminal)));
    }
}
