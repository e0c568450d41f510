using System.Globalization;
using System.Text;
using Actors.Edge.Settings;
using Actors.Hosting;
using Actors.Hosting.Configuration.Hocon;
using Actors.Node.Example;
using Akka.Configuration;

namespace Actors.Node.Up;

/// <summary>One node of a plan.</summary>
/// <param name="Name">The name of the node.</param>
/// <param name="Remoting">The address of its Akka.Remote.</param>
/// <param name="Http">The address of its HTTP API.</param>
/// <param name="Folder">The folder of its data. Its configuration and log are next to this folder.</param>
/// <param name="HasTls">True when it uses TLS.</param>
internal sealed record PlannedNode(string Name, NodeAddress Remoting, NodeAddress Http, string Folder, bool HasTls = false)
{
    /// <summary>The node's configuration file, for <c>actors node --config</c>.</summary>
    public string ConfigFile => Folder + ".conf";

    /// <summary>The file with the node's standard output and error.</summary>
    public string LogFile => Folder + ".log";

    /// <summary>The base URL of the node's HTTP API.</summary>
    public string Url => $"{(HasTls ? "https" : "http")}://{Http}";

    /// <summary>The address of an application's own web server.</summary>
    public NodeAddress? Web { get; init; }

    public string? WebUrl => Web is null ? null : $"http://{Web}";
}

/// <summary>A cluster on this machine. Each node has the user's configuration, with its own ports, folder and name.</summary>
/// <param name="ConfigFile">The user's file. An application needs none.</param>
/// <param name="Nodes">The nodes in order.</param>
/// <param name="TlsFolder">The full path of the folder with the certificates, from the user's file. Empty for none.</param>
/// <param name="IsInsecure">True when the user gave <c>--insecure</c>. It overrides the file.</param>
internal sealed record ClusterPlan(string? ConfigFile, IReadOnlyList<PlannedNode> Nodes, string TlsFolder = "", bool IsInsecure = false)
{
    public const string Loopback = "127.0.0.1";

    private const int MaxPort = 65_535;

    /// <summary>Null when the nodes run this program.</summary>
    public Application? Application { get; private init; }

    /// <summary>The backups from which a new cluster begins. Null for none.</summary>
    public string? RestoreFrom { get; init; }

    /// <summary>Null unless the cluster is a delivery network.</summary>
    public NetworkSettings? Network { get; private set; }

    /// <summary>The example origin of a delivery network. It is a process like the nodes, but no member of the cluster.</summary>
    public PlannedNode? Origin => Network?.ExampleOrigin is { } port
        ? new PlannedNode(ExampleOrigin.Name, default, new NodeAddress(Loopback, port), Path.Combine(Path.GetDirectoryName(Nodes[0].Folder)!, ExampleOrigin.Name))
        : null;

    /// <summary>Plans a cluster.</summary>
    /// <param name="configFile">A file with only common settings of the nodes, such as <c>config/primary-backup.conf</c>.</param>
    /// <param name="count">The number of nodes; null for as many as the file names, or 3. Further nodes are called n1, n2 and so on.</param>
    /// <param name="port">The Akka.Remote port of the first node. The other nodes use the next ports.</param>
    /// <param name="httpPort">The HTTP port of the first node. The other nodes use the next ports.</param>
    /// <param name="folder">The folder for the data of the nodes.</param>
    /// <param name="host">The address of this machine on which all nodes listen.</param>
    /// <param name="isInsecure">True to allow an address that other machines can reach, without protection.</param>
    /// <exception cref="ConfigurationException">The file cannot be read.</exception>
    /// <exception cref="ArgumentException">The ports overlap or run out of range.</exception>
    public static ClusterPlan Create(
        string? configFile, int? count, int port, int httpPort, string folder, string host = Loopback, bool isInsecure = false)
    {
        var config = configFile is null ? Config.Empty : Hosting.Configuration.ConfigFile.Load(configFile);
        var listed = Keys(config, "actors.nodes");
        var number = count ?? (listed.Count > 0 ? listed.Count : 3);
        var names = listed.Concat(Enumerable.Range(1, number).Select(i => $"n{i}")).Distinct().Take(number).ToArray();
        if (!NodeAddress.TryParseHost(host, out host, out var error))
            throw new ArgumentException($"--host {host} {error}");
        if (port + number - 1 > MaxPort || httpPort + number - 1 > MaxPort)
            throw new ArgumentException($"--port and --http-port must leave room for {number} ports up to {MaxPort}");
        if (Math.Abs(port - httpPort) < number)
            throw new ArgumentException($"--port {port} and --http-port {httpPort} overlap: {number} nodes take {number} ports from each");
        var tls = config.GetString("actors.tls.folder", "") is { Length: > 0 } path ? Path.GetFullPath(path) : "";
        if (tls.Length == 0 && config.HasPath("actors.http.tokens"))
            throw new ArgumentException("actors.http.tokens needs actors.tls.folder here: 'actors up' uses the token of that folder");
        return new ClusterPlan(
            configFile is null ? null : Path.GetFullPath(configFile),
            [.. names.Select((name, i) => new PlannedNode(name, new NodeAddress(host, port + i), new NodeAddress(host, httpPort + i), Path.GetFullPath(Path.Combine(folder, name)), tls.Length > 0))],
            tls,
            isInsecure);
    }

    /// <summary>The same cluster with an application as its nodes, and with the nodes that an earlier run has added.</summary>
    /// <exception cref="ArgumentException">The ports overlap or run out of range.</exception>
    public ClusterPlan Running(Application application)
    {
        var plan = this with { Application = application };
        var nodes = Enumerable.Range(0, MaxPort).Select(plan.ApplicationNode)
            .TakeWhile((node, index) => index < Nodes.Count || Directory.Exists(node.Folder)).ToList();
        var ports = nodes.SelectMany(node => new[] { node.Remoting.Port, node.Http.Port, node.Web?.Port }).OfType<int>().ToList();
        return ports.Max() <= MaxPort && ports.Distinct().Count() == ports.Count
            ? plan with { Nodes = nodes }
            : throw new ArgumentException($"--port, --http-port and --web-port must each leave room for {nodes.Count} ports");
    }

    /// <summary>A node of the application, also one beyond <see cref="Nodes"/>.</summary>
    public PlannedNode ApplicationNode(int index) => Nodes[0] with
    {
        Name = $"n{index + 1}",
        Folder = Path.Combine(Path.GetDirectoryName(Nodes[0].Folder)!, $"n{index + 1}"),
        Remoting = new NodeAddress(Nodes[0].Remoting.Host, Nodes[0].Remoting.Port + index),
        Http = new NodeAddress(Nodes[0].Http.Host, Nodes[0].Http.Port + index),
        Web = Application?.WebPort is { } port ? new NodeAddress(Loopback, port + index) : null,
    };

    /// <summary>Only the application can check this file, because its code adds to the settings.</summary>
    public void WriteApplicationConfig(PlannedNode node) => File.WriteAllText(node.ConfigFile, $"""
        actors.cluster = app
        akka.coordinated-shutdown.phases.cluster-exiting.timeout = 4 s    # when all nodes stop, a singleton waits in vain for a successor
        {SettingsOf(node)}actors.address = "{node.Remoting}"
        actors.seeds = [{string.Join(", ", Nodes.Select(seed => $"\"{seed.Remoting}\""))}]
        actors.initial-nodes = [{string.Join(", ", Nodes.Take(3).Select(initial => initial.Name))}]

        """);

    /// <summary>Writes the configuration of every node, and checks it as the node will. Returns warnings about settings that are probably mistakes, or null.</summary>
    /// <exception cref="ConfigurationException">The configuration is not valid. The message is one line.</exception>
    public string? WriteConfigs()
    {
        if (Application is not null)
        {
            foreach (var node in Nodes)
                WriteApplicationConfig(node);
            return null;
        }

        var config = Hosting.Configuration.ConfigFile.Load(ConfigFile!);
        var warnings = new HashSet<string>();
        foreach (var node in Nodes)
        {
            File.WriteAllText(node.ConfigFile, ConfigOf(node, config));
            (var settings, Network) = NodeHost.Read(
                Hosting.Configuration.ConfigFile.Read(node.ConfigFile, warning => warnings.Add(warning)));
            if (settings.Warning is { } warning)
                warnings.Add(warning);
        }

        return warnings.Count > 0 ? string.Join("; ", warnings) : null;
    }

    /// <summary>An error about the first address that is not free, with the option that chooses another one. Null when all are free.</summary>
    public string? CannotListen() => Nodes
        .SelectMany(node => new[] { (Address: node.Remoting, Use: $"for Akka.Remote of {node.Name}; choose others with --port"), (Address: node.Http, Use: $"for HTTP of {node.Name}; choose others with --http-port") })
        .Concat(Nodes.Where(node => node.Web is not null)
            .Select(node => (Address: node.Web!.Value, Use: $"for the web server of {node.Name}; choose others with --web-port")))
        .Concat(Origin is null ? [] : [(Address: Origin.Http, Use: "for the example origin; choose another with actors.edges.example-origin")])
        .Select(port => port.Address.CanListen(out var error) ? null : $"cannot listen on {port.Address}: {error}; it is needed {port.Use}")
        .FirstOrDefault(refusal => refusal is not null);

    private StringBuilder SettingsOf(PlannedNode node)
    {
        var text = new StringBuilder();
        text.AppendLine("# 'actors up' writes this file at each start. Change settings in the file of --config.");
        if (ConfigFile is not null)
            text.AppendLine(CultureInfo.InvariantCulture, $"include {HoconLexer.Quote(ConfigFile)}");
        text.AppendLine(CultureInfo.InvariantCulture, $"actors.node = {node.Name}");
        text.AppendLine(CultureInfo.InvariantCulture, $"actors.data-directory = {HoconLexer.Quote(node.Folder)}");
        text.AppendLine(CultureInfo.InvariantCulture, $"actors.http.host = {HoconLexer.Quote(node.Http.Host)}");
        text.AppendLine(CultureInfo.InvariantCulture, $"actors.http.port = {node.Http.Port}");
        if (IsInsecure)
            text.AppendLine("actors.insecure = on");
        if (RestoreFrom is not null)
            text.AppendLine(CultureInfo.InvariantCulture, $"actors.restore-from = {HoconLexer.Quote(RestoreFrom)}");
        return text;
    }

    private string ConfigOf(PlannedNode node, Config config)
    {
        var text = SettingsOf(node);
        text.AppendLine("actors.nodes = replaced    # removes the nodes of the included file; the block below would only add to them");
        text.AppendLine("actors.nodes {");
        foreach (var other in Nodes)
            text.AppendLine(CultureInfo.InvariantCulture, $"  {Key(other.Name)} = {HoconLexer.Quote(other.Remoting.ToString())}");
        text.AppendLine("}");
        if (!Keys(config, "actors.nodes").ToHashSet().SetEquals(Nodes.Select(n => n.Name)))
        {
            foreach (var group in Keys(config, "actors.groups").Select(Key))
            {
                text.AppendLine(CultureInfo.InvariantCulture, $"actors.groups.{group}.members = [{string.Join(", ", Nodes.Select(n => n.Name))}]");
                if (config.GetInt($"actors.groups.{group}.min-in-view", 0) > Nodes.Count)
                    text.AppendLine(CultureInfo.InvariantCulture, $"actors.groups.{group}.min-in-view = {Nodes.Count}");
            }
        }

        return text.ToString();
    }

    /// <summary>The names in a block, without those that are set to null.</summary>
    private static IReadOnlyList<string> Keys(Config config, string path) =>
        !config.IsEmpty && config.GetValue(path)?.GetObject() is { Items: var items }
        ? [.. items.Where(item => !item.Value.IsString() || item.Value.GetString() is not null).Select(item => item.Key).Order(StringComparer.Ordinal)]
        : [];

    /// <summary>A name as a part of a path. A name with dots needs quotes.</summary>
    private static string Key(string name) => name.Contains('.') ? HoconLexer.Quote(name) : name;
}
