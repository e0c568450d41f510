using System.Net;
using System.Net.Sockets;
using Actors.Hosting;
using Actors.Hosting.Http;
using Actors.Node.Up;
using Akka.Configuration;
using ConfigFile = Actors.Hosting.Configuration.ConfigFile;

namespace Actors.Tests.NodeTests;

public sealed class UpTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actors-up-test-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_plan_has_the_nodes_of_the_file_on_consecutive_ports()
    {
        var plan = ClusterPlan.Create(Example(), null, 5001, 9001, _folder);
        Assert.Equal(
            [("n1", "127.0.0.1:5001", "http://127.0.0.1:9001"), ("n2", "127.0.0.1:5002", "http://127.0.0.1:9002"), ("n3", "127.0.0.1:5003", "http://127.0.0.1:9003")],
            plan.Nodes.Select(node => (node.Name, node.Remoting.ToString(), node.Url)));
    }

    [Theory]
    [InlineData(1, "n1")]
    [InlineData(2, "n1 n2")]
    [InlineData(3, "n1 n2 n3")]
    [InlineData(5, "n1 n2 n3 n4 n5")]
    public void The_configurations_of_a_plan_contain_its_nodes_only_and_all_of_them_found_every_group(int count, string names)
    {
        var plan = ClusterPlan.Create(Example(), count, 5001, 9001, _folder);
        plan.WriteConfigs();
        foreach (var node in plan.Nodes)
        {
            var config = ConfigFile.Load(node.ConfigFile);
            var options = ReplicationOptions.Read(config);
            Assert.Equal(names.Split(' '), options.Nodes.Keys);
            Assert.Equal(names.Split(' '), config.GetStringList("actors.groups.default.members"));
            Assert.Equal((node.Name, node.Folder, node.Http), (options.Node, options.DataDirectory, options.Http));
            Assert.Equal(Math.Min(2, count), config.GetInt("actors.groups.default.min-in-view"));
        }
    }

    [Fact]
    public void Names_in_the_file_are_kept_and_further_ones_are_generated()
    {
        var file = FileOf("""
            actors {
              cluster = demo
              nodes { alpha = "127.0.0.1:1", n2 = "127.0.0.1:2" }
              groups.default { }
            }
            """);
        Assert.Equal(["alpha", "n2", "n1", "n3"], ClusterPlan.Create(file, 4, 5001, 9001, _folder).Nodes.Select(node => node.Name));
        Assert.Equal(["alpha"], ClusterPlan.Create(file, 1, 5001, 9001, _folder).Nodes.Select(node => node.Name));
    }

    [Fact]
    public void A_name_with_dots_is_kept_and_a_null_name_is_left_out()
    {
        var file = FileOf("""
            actors {
              cluster = demo
              nodes { "n1.west" = "127.0.0.1:1", "n2.west" = "127.0.0.1:2", n3 = "127.0.0.1:3" }
              groups { "shop.eu" { }, old { } }
            }
            actors { nodes.n3 = null, groups.old = null }
            """);
        var plan = ClusterPlan.Create(file, 1, 5001, 9001, _folder);
        plan.WriteConfigs();

        var options = ReplicationOptions.Read(ConfigFile.Load(plan.Nodes[0].ConfigFile));

        Assert.Equal(["n1.west"], options.Nodes.Keys);
        Assert.Equal(["shop.eu"], options.Validated().Groups.Select(group => group.Id.Value));
        Assert.Equal(["n1.west", "n2.west"], ClusterPlan.Create(file, null, 5001, 9001, _folder).Nodes.Select(node => node.Name));
    }

    [Fact]
    public void A_file_that_names_no_nodes_gets_three()
    {
        var file = FileOf("actors { cluster = demo, groups.default { } }");
        Assert.Equal(["n1", "n2", "n3"], ClusterPlan.Create(file, null, 5001, 9001, _folder).Nodes.Select(node => node.Name));
    }

    [SkippableFact]
    public void A_folder_name_may_have_quotes_and_spaces()
    {
        Needs.Unix("where a name may have quotes");
        var folder = Directory.CreateDirectory(Path.Combine(_folder, "a \"b\" \\c")).FullName;
        var plan = ClusterPlan.Create(Example(), null, 5001, 9001, folder);
        plan.WriteConfigs();
        Assert.Equal(plan.Nodes[1].Folder, ReplicationOptions.Read(ConfigFile.Load(plan.Nodes[1].ConfigFile)).DataDirectory);
    }

    [Theory]
    [InlineData(3, 65_534, 9001)]
    [InlineData(3, 5001, 65_534)]
    [InlineData(3, 5001, 5001)]
    [InlineData(3, 5001, 5003)]
    [InlineData(3, 5003, 5001)]
    public void Ports_that_overlap_or_run_out_are_refused(int count, int port, int httpPort) =>
        Assert.Contains("--port", Assert.Throws<ArgumentException>(() => ClusterPlan.Create(Example(), count, port, httpPort, _folder)).Message);

    [Fact]
    public void An_application_keeps_the_node_that_an_earlier_run_has_added_and_takes_the_settings_of_the_file()
    {
        Directory.CreateDirectory(Path.Combine(_folder, "n4"));
        var plan = ClusterPlan.Create(FileOf("actors.cluster = shop"), null, 5001, 9001, _folder).Running(new("shop.dll", _folder, 7001));
        plan.WriteConfigs();

        var last = ReplicationOptions.Read(ConfigFile.Load(plan.Nodes[^1].ConfigFile));
        Assert.Equal(("shop", "n4", "127.0.0.1:5004", 9004), (last.Cluster, last.Node, last.Address, last.Http?.Port));
        Assert.Equal(["n1", "n2", "n3"], last.InitialNodes);
        Assert.Equal("http://127.0.0.1:7004", plan.Nodes[^1].WebUrl);
    }

    [Theory]
    [InlineData(5003)]
    [InlineData(65_534)]
    public void The_web_servers_of_an_application_need_ports_of_their_own(int port)
    {
        var plan = ClusterPlan.Create(null, null, 5001, 9001, _folder);
        Assert.Contains("--web-port", Assert.Throws<ArgumentException>(() => plan.Running(new("shop.dll", _folder, port))).Message);
    }

    [Fact]
    public async Task A_restore_is_refused_for_a_folder_that_has_a_cluster()
    {
        Directory.CreateDirectory(Path.Combine(_folder, "n1", "store"));
        Assert.Equal(
            (2, "--restore-from begins a new cluster, but --data has one: name an empty folder\n"),
            await RunAsync("up", "--data", _folder, "--restore-from", _folder));
    }

    [Fact]
    public void Errors_in_the_file_are_reported_before_a_node_starts()
    {
        var file = FileOf("actors { cluster = demo, groups.default { comit = all } }");
        Assert.Contains("comit", Assert.Throws<ConfigurationException>(() => ClusterPlan.Create(file, 3, 5001, 9001, _folder).WriteConfigs()).Message);
    }

    [Fact]
    public void A_port_in_use_is_named_with_the_node_that_wanted_it()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        var port = ((IPEndPoint)other.LocalEndpoint).Port;
        var plan = new ClusterPlan("x", [new PlannedNode("n1", new NodeAddress("127.0.0.1", Ports.Free()), new NodeAddress("127.0.0.1", port), "x")]);
        Assert.Equal($"cannot listen on 127.0.0.1:{port}: {Portable.AddressInUse}; it is needed for HTTP of n1; choose others with --http-port", plan.CannotListen());
        other.Stop();
        Assert.Null(plan.CannotListen());
    }

    [Theory]
    [InlineData("up --config /no/such.conf", "/no/such.conf: no such file")]
    [InlineData("up --nodes 0", "--nodes must be")]
    [InlineData("up --nodes 33", "--nodes must be")]
    [InlineData("up --http-port 0", "--http-port must be")]
    [InlineData("up --port 70000", "--port must be")]
    [InlineData("up --port many", "--port must be")]
    [InlineData("up --project /no/such.csproj", "name a project file")]
    [InlineData("up --restore-from /no/such", "--restore-from /no/such has no backup")]
    [InlineData("up --what", "'--what' is not")]
    [InlineData("node", "--config")]
    [InlineData("node --config /no/such.conf", "/no/such.conf: no such file")]
    public async Task A_wrong_command_line_gives_exit_code_2_and_one_line(string line, string error)
    {
        var (exitCode, message) = await RunAsync(line.Split(' '));
        Assert.Equal(2, exitCode);
        Assert.Contains(error, message);
        Assert.Equal(1, message.Count(c => c == '\n'));
    }

    [Fact]
    public async Task A_syntax_error_in_the_configuration_gives_exit_code_2_with_file_and_line()
    {
        var file = FileOf("actors {\n  cluster = demo\n");
        foreach (var command in (string[])["up", "node"])
            Assert.Equal((2, $"{file}:1: '{{' is never closed\n"), await RunAsync(command, "--config", file));
    }

    [Fact]
    public async Task A_node_without_an_http_port_or_with_one_in_use_says_so()
    {
        var plan = ClusterPlan.Create(Example(), 1, Ports.Free(), Ports.Free(), _folder);
        plan.WriteConfigs();
        var file = plan.Nodes[0].ConfigFile;
        var withHttp = File.ReadAllText(file);
        File.WriteAllLines(file, withHttp.Split('\n').Where(line => !line.Contains("http.port")));
        Assert.Contains("actors.http.port is missing", (await RunAsync("node", "--config", file)).Error);
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        var port = ((IPEndPoint)other.LocalEndpoint).Port;
        File.WriteAllText(file, withHttp.Replace($"http.port = {plan.Nodes[0].Http.Port}", $"http.port = {port}"));
        Assert.Equal((2, $"actors.http.port = {port}: cannot listen on 127.0.0.1:{port}: {Portable.AddressInUse}\n"), await RunAsync("node", "--config", file));
    }

    [Fact]
    public async Task An_address_that_other_machines_can_reach_is_refused()
    {
        var plan = ClusterPlan.Create(Example(), 1, 5001, 9001, _folder);
        plan.WriteConfigs();
        var file = plan.Nodes[0].ConfigFile;
        File.WriteAllText(file, File.ReadAllText(file).Replace("http.host = \"127.0.0.1\"", "http.host = \"0.0.0.0\""));
        var (exitCode, error) = await RunAsync("node", "--config", file);
        Assert.Equal(2, exitCode);
        Assert.Contains("actors.http", error);
        Assert.Contains("loopback", error);
    }

    [Fact]
    public async Task An_up_beyond_loopback_needs_the_setting_or_the_option()
    {
        var port = Ports.Free();
        string[] up = ["up", "--config", Example(), "--host", "0.0.0.1", "--port", $"{port}", "--http-port", $"{port + 10}"];
        Assert.Equal(
            (2, $"actors.nodes.n1 = 0.0.0.1:{port} is refused: beyond loopback (127.0.0.1) nodes need TLS and a token (actors.tls.folder, which 'actors certs new' makes), or actors.insecure = on in a network that nobody else can reach\n"),
            await RunAsync(up));
        // No machine has this address, so the attempt to listen fails.
        Assert.StartsWith($"cannot listen on 0.0.0.1:{port}: ", (await RunAsync([.. up, "--insecure"])).Error);
    }

    [Theory]
    [InlineData("[n1]", "warning: the directory has 1 member (n1): while that node is down, no chain can be repaired\n")]
    [InlineData("[n1, n2, n3, n4]", "warning: the directory has 4 members (n1, n2, n3, n4): with one member less, it would survive as many failures\n")]
    [InlineData("[n1, n2, n3]", "")]
    public async Task A_directory_with_one_or_an_even_number_of_members_causes_a_warning(string members, string warning)
    {
        var file = FileOf($"include \"{Path.Combine(Path.GetDirectoryName(Example())!, "chain.conf").Escaped()}\"\nactors.directory.members = {members}");
        var port = Ports.Free();
        using var other = new TcpListener(IPAddress.Loopback, port);
        other.Start();      // so that it ends there
        Assert.Equal(
            (2, $"{warning}cannot listen on 127.0.0.1:{port}: {Portable.AddressInUse}; it is needed for Akka.Remote of n1; choose others with --port\n"),
            await RunAsync("up", "--config", file, "--port", $"{port}", "--http-port", $"{port + 10}"));
    }

    [Theory, Gate]
    [InlineData("akka.loglevel = LOUD", "Akka refuses one of its settings: Unknown LogLevel: \"LOUD\"")]
    [InlineData("akka.remote.dot-netty.tcp.maximum-frame-size = 10b", "Akka refuses one of its settings: maximum-frame-size must be at least")]
    public async Task A_setting_that_Akka_refuses_gives_exit_code_2_and_one_line(string setting, string error)
    {
        var plan = ClusterPlan.Create(Example(), 1, Ports.Free(), Ports.Free(), _folder);
        plan.WriteConfigs();
        var file = FileOf($"include \"{plan.Nodes[0].ConfigFile.Escaped()}\"\n{setting}");
        var (exitCode, message) = await RunAsync("node", "--config", file);
        Assert.Equal(2, exitCode);
        Assert.StartsWith(error, message);
        Assert.Equal(1, message.Count(c => c == '\n'));
        Assert.Equal((2, message), await RunAsync("node", "--config", file));       // the port and the data folder are free again
    }

    [Fact]
    public async Task A_data_folder_of_another_up_is_refused_first()
    {
        using (UpFolder.Open(_folder))
        {
            var (exitCode, error) = await RunAsync("up", "--data", _folder, "--config", "/no/such.conf");     // without the lock, this file would be the error
            Assert.Equal(2, exitCode);
            Assert.Equal($"--data {_folder}: another 'actors up' uses this folder; stop it, or name another folder\n", error);
        }

        UpFolder.Open(_folder).Dispose();
    }

    [Fact]
    public void A_run_is_found_by_any_of_its_addresses_while_its_process_exists()
    {
        using var self = System.Diagnostics.Process.GetCurrentProcess();
        var run = new ClusterRun(self.Id, ClusterRun.StartOf(self), [new RunNode("n1", 0, "http://127.0.0.1:1", "killed"), new RunNode("n2", 7, "http://127.0.0.1:2", "")]);
        var file = ClusterRun.FileOf(_folder, 1);
        run.Write(file);
        Assert.Equal(file, ClusterRun.Find(_folder, new Uri("http://127.0.0.1:2"))?.File);
        Assert.Equal(run.Nodes, ClusterRun.Find(_folder, new Uri("http://127.0.0.1:1"))?.Run.Nodes);
        Assert.NotNull(ClusterRun.Find(_folder, new Uri("http://localhost:1/")));
        Assert.Null(ClusterRun.Find(_folder, new Uri("http://127.0.0.1:3")));
        Assert.Null(ClusterRun.Find(_folder, new Uri("http://192.0.2.1:1")));
        (run with { Nodes = [new RunNode("n1", 0, "http://192.0.2.1:1", "")] }).Write(file);
        Assert.NotNull(ClusterRun.Find(_folder, new Uri("http://192.0.2.1:1")));
        Assert.Null(ClusterRun.Find(_folder, new Uri("http://127.0.0.1:1")));
        run.Write(file);
        Assert.Null(ClusterRun.Find(Path.Combine(_folder, "none"), new Uri("http://127.0.0.1:1")));
        (run with { Started = run.Started.AddMinutes(-1) }).Write(file);
        Assert.Null(ClusterRun.Find(_folder, new Uri("http://127.0.0.1:1")));
    }

    private static async Task<(int ExitCode, string Error)> RunAsync(params string[] arguments)
    {
        var (exitCode, _, error) = await TestTerminal.RunAsync(arguments);
        return (exitCode, error);
    }

    /// <summary>The example that comes with the program.</summary>
    private static string Example() => Path.Combine(AppContext.BaseDirectory, "config", "primary-backup.conf");

    private string FileOf(string text)
    {
        var path = Path.Combine(_folder, "user.conf");
        File.WriteAllText(path, text);
        return path;
    }
}
