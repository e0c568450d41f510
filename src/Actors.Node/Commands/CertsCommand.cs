using System.CommandLine;
using Actors.Hosting;
using Actors.Membership;

namespace Actors.Node.Commands;

/// <summary><c>actors certs new DIR NODE=HOST...</c>: certificates and a token for development. <c>actors certs keys DIR NODE...</c>: keys for a broadcast group.</summary>
internal static class CertsCommand
{
    private static readonly string[] ExampleNodes = ["n1=127.0.0.1", "n2=127.0.0.1", "n3=127.0.0.1"];
    private static readonly string[] ExampleMembers = ["n1", "n2", "n3", "n4"];

    public static Command Create(Terminal terminal)
    {
        var folder = new Argument<string>("DIR") { Description = "The folder, for the setting actors.tls.folder; created if it does not exist" };
        var nodes = new Argument<string[]>("NODE=HOST") { Description = $"The name of a node or of a client application, and its addresses or host names, separated by commas [default: {string.Join(' ', ExampleNodes)}]", Arity = ArgumentArity.ZeroOrMore };
        var days = NumberOption.Create("--days", "How long the certificates are valid, in days", otherwise: 365, min: 1, max: 3650, helpName: "DAYS");
        var authority = new Option<bool>("--authority")
        {
            Description = "Creates a certificate authority instead of the list, so that a later node needs no change on the others",
        };
        var callsOnly = new Option<string>("--calls-only")
        {
            Description = "Creates DIR/NAME for a thin client, with a certificate that can only call entities and use topics",
            HelpName = "NAME",
        };
        var make = new Command("new", "Creates a certificate for each node, the list of them, and a token for HTTP. Adds to a set")
        {
            folder, nodes, days, authority, callsOnly,
        };
        make.SetAction(async parsed =>
        {
            var client = parsed.GetValue(callsOnly);
            if (client is not null && !Name.IsValid(client))
                throw new CommandException(ExitCode.Usage, $"--calls-only {client}: write a name such as web, without an address");
            var given = parsed.GetValue(nodes) is { Length: > 0 } some ? some : client is null ? ExampleNodes : [];
            var set = new DevelopmentCertificates(UserPath.Folder(parsed.GetValue(folder)!));
            var time = TimeSpan.FromDays(parsed.GetValue(days)!.Value);
            try
            {
                if (given.Length > 0 || parsed.GetValue(authority))
                    set.Create([.. given.Select(Parse)], time, parsed.GetValue(authority));
                if (given.Length > 0)
                {
                    await terminal.Error.WriteLineAsync(
                        $"{set.Folder} has certificates for {string.Join(", ", given.Select(node => node.Split('=')[0]))}; "
                        + $"each node needs its own .pem and .key, {set.TrustFile} and token; clients use --certs {set.Folder}");
                }

                if (client is not null)
                {
                    var next = set.TrustFile is NodeIdentity.TrustedFile ? $"; each node needs the new {set.TrustFile}" : "";
                    await terminal.Error.WriteLineAsync($"{set.CreateCallsOnly(client, time)} is the TLS folder of a thin client{next}");
                }
            }
            catch (IOException e)
            {
                throw new CommandException(ExitCode.Usage, e.Message);
            }

            return ExitCode.Ok;
        });
        return new Command("certs", "Creates certificates for nodes that other machines can reach") { make, Keys(terminal) };
    }

    private static Command Keys(Terminal terminal)
    {
        var folder = new Argument<string>("DIR") { Description = "The folder, for the setting actors.broadcast.NAME.keys; created if it does not exist" };
        var nodes = new Argument<string[]>("NODE") { Description = $"The names of the members [default: {string.Join(' ', ExampleMembers)}]", Arity = ArgumentArity.ZeroOrMore };
        var keys = new Command("keys", "Creates an Ed25519 key for each member of a broadcast group with faults = byzantine") { folder, nodes };
        keys.SetAction(async parsed =>
        {
            var members = parsed.GetValue(nodes) is { Length: > 0 } some ? [.. some.Distinct()] : ExampleMembers;
            var set = new DevelopmentCertificates(UserPath.Folder(parsed.GetValue(folder)!));
            try
            {
                set.CreateMemberKeys([.. members.Select(name => new NodeId(name).Value)]);
            }
            catch (Exception e) when (e is IOException or ArgumentException)
            {
                throw new CommandException(ExitCode.Usage, e.Message);
            }

            await terminal.Error.WriteLineAsync($"{set.Folder} has keys for {string.Join(", ", members)}; each member needs its own .ed25519 and the .ed25519.pub of all members");
            return ExitCode.Ok;
        });
        return keys;
    }

    private static (string Name, string[] Hosts) Parse(string text)
    {
        var parts = text.Split('=');
        var hosts = parts.Length == 2 ? parts[1].Split(',', StringSplitOptions.TrimEntries) : [];
        if (!Name.IsValid(parts[0]) || hosts.Length == 0 || hosts.Any(host => Uri.CheckHostName(host) is UriHostNameType.Unknown))
            throw new CommandException(ExitCode.Usage, $"'{text}' is not a node with its addresses: write for example n1=10.0.0.1 or n1=10.0.0.1,node1.example, without http:// and port");
        return (parts[0], hosts);
    }
}
