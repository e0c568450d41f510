using System.CommandLine;
using System.CommandLine.Parsing;
using Actors.Hosting.Http;

namespace Actors.Node.Commands;

/// <summary>
/// Creates the commands that talk to a running cluster. They share <c>--group</c> (unless they use another kind of group), <c>--at</c>, <c>--timeout</c>,
/// <c>--certs</c> and <c>--token</c>.
/// </summary>
internal static class ClientCommand
{
    public const string DefaultNode = "http://127.0.0.1:8081";
    public const string AtVariable = "ACTORS_AT";
    public const string DefaultGroup = "default";
    public const double DefaultTimeoutSeconds = 15.0;

    public static Command Create(Terminal terminal, string name, string description, IEnumerable<Symbol> symbols,
        Func<ClientContext, Task<int>> run, bool hasGroup = true, bool hasKeyspace = false, double timeoutSeconds = DefaultTimeoutSeconds,
        string defaultGroup = DefaultGroup)
    {
        var group = new Option<string>("--group")
        { Description = "The replicated group", DefaultValueFactory = _ => defaultGroup, HelpName = "NAME" };
        var keyspace = new Option<string?>("--keyspace") { Description = "The keyspace, instead of a group", HelpName = "NAME" };
        var at = AtOption("Base URLs of nodes, with the prefix of an application, separated by commas; the first one that answers is used "
            + $"[default: {AtVariable}, or {DefaultNode} and the other nodes of its 'actors up']");
        var timeout = NumberOption.Create("--timeout", "How long to wait for the answer of a node, in seconds", otherwise: timeoutSeconds, min: 0.001, max: 86_400.0, helpName: "SECONDS");
        var certs = CertsOption();
        var token = new Option<string?>("--token") { Description = $"The token that the nodes require [default: {ClientIdentity.TokenVariable}, or the one in --certs]", HelpName = "TOKEN" };
        var command = new Command(name, description);
        foreach (var symbol in symbols)
        {
            if (symbol is Argument argument)
                command.Add(argument);
            else
                command.Add((Option)symbol);
        }

        if (hasGroup)
            command.Add(group);
        if (hasKeyspace)
            command.Add(keyspace);
        command.Add(at);
        command.Add(timeout);
        command.Add(certs);
        command.Add(token);
        command.SetAction(async parsed =>
        {
            // Before a verb, the parser gives an option to the outer command. The verb must not use its own default instead.
            var parent = parsed.CommandResult.Parent as CommandResult;
            var early = parent?.Children.OfType<OptionResult>().Where(each => !each.Implicit).ToDictionary(each => each.Option.Name) ?? [];
            T? Given<T>(Option<T> option) =>
                early.TryGetValue(option.Name, out var given) && parsed.GetResult(option)?.Implicit is not false
                    ? given.GetValueOrDefault<T>()
                    : parsed.GetValue(option);
            if (command.Options.Except([at, timeout, certs, token]).FirstOrDefault(option => early.ContainsKey(option.Name)) is { } lost)
                throw new CommandException(ExitCode.Usage, $"write {lost.Name} after '{parent!.Command.Name} {command.Name}'");

            if (hasGroup && parsed.GetValue(group) is "")
                throw new CommandException(ExitCode.Usage, "--group is empty: give the name of a group, such as default");
            var identity = Identity(terminal, Given(at), Given(certs), Given(token));
            using var client = new NodeClient(Nodes(terminal, Given(at)), TimeSpan.FromSeconds(Given(timeout)!.Value), identity);
            return await run(new ClientContext(parsed, client, hasGroup ? Uri.EscapeDataString(parsed.GetValue(group)!) : "", terminal)
            {
                Keyspace = hasKeyspace && KeyspaceOf(parsed, keyspace, group) is { } name ? Uri.EscapeDataString(name) : null,
            });
        });
        return command;
    }

    private static string? KeyspaceOf(ParseResult parsed, Option<string?> keyspace, Option<string> group) => parsed.GetValue(keyspace) switch
    {
        "" => throw new CommandException(ExitCode.Usage, "--keyspace is empty: give the name of a keyspace"),
        { } when parsed.GetResult(group) is { Implicit: false } => throw new CommandException(ExitCode.Usage, "--group and --keyspace cannot both be given"),
        var name => name,
    };

    public static Option<string> AtOption(string description) => new("--at") { Description = description, HelpName = "URL" };

    public static Option<string?> CertsOption() => new("--certs")
    {
        Description = "The folder with trusted.pem or ca.crt, and token, for nodes with TLS "
            + $"[default: {ClientIdentity.CertsVariable}, or the folder of your running 'actors up']",
        HelpName = "DIR",
    };

    /// <summary>The identity from the options, else from the environment, else from this user's <c>up</c> that serves at the given URL.</summary>
    public static ClientIdentity Identity(Terminal terminal, string? at, string? certs, string? token) => ClientIdentity.Load(
        certs ?? Environment.GetEnvironmentVariable(ClientIdentity.CertsVariable) ?? Nodes(terminal, at).Select(node => ClusterRun.Find(terminal.RunFolder, node)?.Run.Certs).FirstOrDefault(folder => folder is not null) ?? "",
        token ?? Environment.GetEnvironmentVariable(ClientIdentity.TokenVariable) ?? "");

    /// <summary>The base URLs to try. Without <c>--at</c>, these are all nodes of the cluster, so that a command works although one node was killed.</summary>
    public static IReadOnlyList<Uri> Nodes(Terminal terminal, string? at)
    {
        at ??= Environment.GetEnvironmentVariable(AtVariable) is { Length: > 0 } variable ? variable : null;
        if (at is null)
        {
            var first = new Uri(DefaultNode);
            return ClusterRun.Find(terminal.RunFolder, first) is { } found ? [.. found.Run.Nodes.Select(node => new Uri(node.Http)).OrderBy(node => node.Port != first.Port)] : [first];
        }

        var nodes = at.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(Node).ToArray();
        return nodes.Length > 0 ? nodes : throw new CommandException(ExitCode.Usage, $"--at is empty: give a URL such as {DefaultNode}");
    }

    private static Uri Node(string text) => Uri.TryCreate(text, UriKind.Absolute, out var uri) && (uri.Scheme == Uri.UriSchemeHttp || uri.Scheme == Uri.UriSchemeHttps)
        && uri is { Query: "", Fragment: "" }
        && uri.AbsolutePath.TrimEnd('/') is not ("/v1" or "/v1/status")       // any other path is the prefix of an application
        ? uri
        : throw new CommandException(ExitCode.Usage, $"--at: '{text}' is not the base URL of a node: write {Meant(text) ?? $"such as {DefaultNode}"}");

    /// <summary>The URL for <c>host:port</c>, and for a URL with a query or a path of the API. Null for any other text.</summary>
    private static string? Meant(string text)
    {
        var url = text.Contains("://", StringComparison.Ordinal) ? text : $"{Uri.UriSchemeHttp}://{text}";
        return Uri.TryCreate(url, UriKind.Absolute, out var uri) && !uri.IsDefaultPort && uri.Scheme.StartsWith(Uri.UriSchemeHttp, StringComparison.Ordinal)
            ? $"{uri.Scheme}://{uri.Authority}{Prefix(uri)}" : null;

        static string Prefix(Uri uri) => uri.AbsolutePath.Split("/v1")[0].TrimEnd('/');
    }
}
