using Actors.Hosting;
using Actors.Hosting.Configuration;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Sample;
using Akka.Configuration;

namespace Actors.Tests.HostingTests;

public class SettingsTests
{
    private const string Good = """
        actors {
          cluster = demo
          node = n1
          data-directory = "data/n1"
          nodes {
            n1 = "127.0.0.1:4051"
            n2 = "127.0.0.1:4052"
            n3 = "127.0.0.1:4053"
          }
          http { port = 8081 }
          client { window = 1024 }
          groups {
            default { commit = all }
          }
        }
        """;

    private static readonly Dictionary<string, Func<IStateMachine>> OwnMachines = new() { ["inventory"] = () => new Inventory() };

    [Theory, Gate]
    [InlineData("cluster = demo", "", "actors.cluster is missing: the name of the cluster, such as demo")]
    [InlineData("node = n1", "", "actors.node is missing: the name of this node, such as n1")]
    [InlineData("data-directory = \"data/n1\"", "", "actors.data-directory is missing: the folder of this node's log and state, such as data/n1")]
    [InlineData("node = n1", "nod = n1", "actors.nod is not a setting; did you mean node?")]
    [InlineData("node = n1", "node = n1, quorum = 3", "actors.quorum is not a setting; known are cluster, node, data-directory, memory, nodes, address, seeds, initial-nodes, cluster-id, tls, insecure, direct, http, telemetry, client, groups, keyspaces, zone, regions, region-delay, tags, balance, broadcast, links, edges, directory, store-dispatcher, relay-dispatcher, replica-dispatcher"
        + ", read-dispatcher, backup, restore-from, restore-backup, restore-time, restore-cluster, restore-skip, restore-map"
        + ", restore-undo-erasures, erase-within, call-timeout, disk-reserve, pause-inboxes, max-waiting-tells, allow-unsafe-akka")]
    [InlineData("node = n1", "node = n4", "actors.node = 'n4' is not one of actors.nodes; did you mean n1?")]
    [InlineData("node = n1", "node = frontend", "actors.node = 'frontend' is not one of actors.nodes; known are n1, n2, n3")]
    [InlineData("node = n1", "node { }", "actors.node is a block, but needs a single value")]
    [InlineData("node = n1", "node = \"\"", "actors.node is empty")]
    [InlineData("cluster = demo", "cluster = My_Cluster", "actors.cluster = 'My_Cluster' is not a cluster name: 1 to 64 of a-z, 0-9 and '-', beginning with a letter or digit")]
    [InlineData("n2 = \"127.0.0.1:4052\"", "N2 = \"127.0.0.1:4052\"", "actors: node name 'N2' is not valid: 1 to 64 of a-z, 0-9, '-', '_', '.', beginning with a letter or digit")]
    [InlineData("n2 = \"127.0.0.1:4052\"", "n2 = \"127.0.0.1:4051\"", "actors.nodes: n1 and n2 have the same address 127.0.0.1:4051")]
    [InlineData("n2 = \"127.0.0.1:4052\"", "n2.west = \"127.0.0.1:4052\"", "actors.nodes.n2 is a block, but needs a single value; write a name with dots in quotes, such as \"n2.west\"")]
    [InlineData("n2 = \"127.0.0.1:4052\"", "n2 = \"127.0.0.1\"", "actors.nodes.n2 = 127.0.0.1 is not an address: write host:port with a port from 1 to 65535, such as \"127.0.0.1:4051\"")]
    [InlineData("n2 = \"127.0.0.1:4052\"", "n2 = \"127.0.0.1:70000\"", "actors.nodes.n2 = 127.0.0.1:70000 is not an address: write host:port with a port from 1 to 65535, such as \"127.0.0.1:4051\"")]
    [InlineData("n2 = \"127.0.0.1:4052\"", "n2 = \"10.0.0.2:4052\"", "actors.nodes.n2 = 10.0.0.2:4052 is refused: beyond loopback (127.0.0.1) nodes need TLS and a token (actors.tls.folder, which 'actors certs new' makes), or actors.insecure = on in a network that nobody else can reach")]
    [InlineData("http { port = 8081 }", "http { host = \"0.0.0.0\", port = 8081 }", "actors.http = 0.0.0.0:8081 is refused: beyond loopback (127.0.0.1) nodes need TLS and a token (actors.tls.folder, which 'actors certs new' makes), or actors.insecure = on in a network that nobody else can reach")]
    [InlineData("http { port = 8081 }", "http { port = 4052 }", "actors.http = 127.0.0.1:4052 is the address of n2 in actors.nodes: HTTP needs a port of its own")]
    [InlineData("http { port = 8081 }", "http { port = 0 }", "actors.http.port = 0 is not a port: 1 to 65535")]
    [InlineData("http { port = 8081 }", "http { port = web }", "actors.http.port = web is not a whole number from -2147483648 to 2147483647")]
    [InlineData("http { port = 8081 }", "http { }", "actors.http.port is missing: the TCP port for HTTP, such as 8081")]
    [InlineData("window = 1024", "window = 5000", "actors: client: window must be from 1 to 1024, is 5000")]
    [InlineData("window = 1024", "request-timeout = 10", "actors.client.request-timeout = 10 has no unit: write 10 ms, or another of ms, s, m, h, d")]
    [InlineData("window = 1024", "request-timeout = soon", "actors.client.request-timeout = soon is not a duration: write a number and ms, s, m, h or d, such as 300 ms")]
    [InlineData("window = 1024", "request-timeout = 10 M", "actors.client.request-timeout = 10 M is not a duration: write a number and ms, s, m, h or d, such as 300 ms")]
    [InlineData("window = 1024", "request-timeout = 99999999999999 d", "actors.client.request-timeout = 99999999999999 d is too long")]
    [InlineData("window = 1024", "request-timeout = 0 ms", "actors: client: request-timeout must be above 0")]
    [InlineData("groups {\n    default { commit = all }\n  }", "", "actors.groups is missing: it names at least one group, such as default { }")]
    [InlineData("default { commit = all }", "Default { }", "actors: group name 'Default' is not valid: 1 to 64 of a-z, 0-9, '-', '_', '.', beginning with a letter or digit")]
    [InlineData("default { commit = all }", "default = all", "actors.groups.default is not a block: write actors.groups.default { ... }")]
    [InlineData("commit = all", "hartbeat-interval = 50 ms", "actors.groups.default.hartbeat-interval is not a setting; did you mean heartbeat-interval?")]
    [InlineData("commit = all", "protocol = paxos", "actors.groups.default.protocol = paxos is not known; known are primary-backup, chain")]
    [InlineData("commit = all", "protocol = primary-bakup", "actors.groups.default.protocol = primary-bakup is not known; did you mean primary-backup?")]
    [InlineData("commit = all", "protocol = chain, min-in-view = 4", "actors: group 'default': min-in-view must be from 1 to the number of members (3), is 4")]
    [InlineData("commit = all", "authority = board", "actors.groups.default.authority = board is not known; known are self, directory")]
    [InlineData("commit = all", "commit = majority, authority = directory", "actors.groups.default.commit must be all with authority = directory: the directory may begin a view without the nodes that hold a write committed by fewer than all")]
    [InlineData("commit = all", "protocol = chain, authority = self", "actors.groups.default.authority must be directory with protocol = chain: the members of a chain hold no elections")]
    [InlineData("commit = all", "authority = directory, reads = lease", "actors.groups.default.reads must be barrier in a primary-backup group with authority = directory: leases are available in chains, and with authority = self")]
    [InlineData("commit = all", "protocol = chain, commit = majority", "actors.groups.default.commit must be all with protocol = chain: a new view of a chain may lack the nodes that hold a write committed by fewer than all")]
    [InlineData("commit = all", "commit = one", "actors.groups.default.commit must be all or majority with durability = fsync: a failover loses writes that are on one disk only, even if they are synced")]
    [InlineData("commit = all", "commit = quorum", "actors.groups.default.commit = quorum is not known; known are all, majority, one")]
    [InlineData("commit = all", "durability = memory", "actors.groups.default.commit must be one with durability = memory: replicas in memory forget their data when they restart, so a failover loses writes")]
    [InlineData("commit = all", "reads = lease, lease-duration = 1 s", "actors: group 'default': lease-duration must be from two heartbeat-intervals (100 ms) to what election-timeout and max-clock-drift allow (297 ms), is 1000 ms")]
    [InlineData("commit = all", "max-clock-drift = 1 %", "actors.groups.default.max-clock-drift = 1 % is not a share: write a number from 0 to 1, such as 0.01")]
    [InlineData("commit = all", "reads = stale", "actors.groups.default.reads must be barrier or lease with durability = fsync: each request can ask for a stale read instead")]
    [InlineData("commit = all", "commit = one\ndurability = memory\nreads = barrier", "actors.groups.default.reads must be stale with durability = memory: reads of a lossy group cannot be consistent")]
    [InlineData("commit = all", "commit = one\ndurability = memory\nreads = lease", "actors.groups.default.reads must be stale with durability = memory: reads of a lossy group cannot be consistent")]
    [InlineData("commit = all", "members = [n1, n4]", "actors.groups.default.members = 'n4' is not one of actors.nodes; did you mean n1?")]
    [InlineData("commit = all", "members = n1", "actors.groups.default.members is not a list: write [n1, n2]")]
    [InlineData("commit = all", "members = []", "actors: group 'default': members must name 1 to 32 nodes, names 0")]
    [InlineData("commit = all", "members = [n1]", "actors.groups.default.members names one node, and min-in-view is 2 unless set: name more nodes, or write min-in-view = 1")]
    [InlineData("commit = all", "protocol = chain, members = [n1]", "actors.groups.default.members names one node, and min-in-view is 2 unless set: name more nodes, or write min-in-view = 1")]
    [InlineData("commit = all", "members = [n1, n1]", "actors: group 'default': members names n1 twice")]
    [InlineData("commit = all", "min-in-view = 4", "actors: group 'default': min-in-view must be from 1 to the number of members (3), is 4")]
    [InlineData("commit = all", "election-timeout = 300", "actors.groups.default.election-timeout = 300 has no unit: write 300 ms, or another of ms, s, m, h, d")]
    [InlineData("commit = all", "election-timeout = 100 ms", "actors: group 'default': election-timeout must be at least three times heartbeat-interval (50 ms), is 100 ms")]
    [InlineData("commit = all", "kick-after = 200 ms", "actors: group 'default': kick-after must be at least election-timeout (300 ms), is 200 ms")]
    [InlineData("commit = all", "max-command-bytes = 1 MiB", "actors: group 'default': max-command-bytes must be from 1 to 73728, is 1048576")]
    [InlineData("commit = all", "window-bytes = 4 MBytes", "actors.groups.default.window-bytes = 4 MBytes is not a number of bytes: write such as 65536, 64 KiB or 16 MiB")]
    [InlineData("commit = all", "window-bytes = 4 GiB", "actors.groups.default.window-bytes = 4 GiB is too large: at most 2147483647 bytes")]
    [InlineData("commit = all", "window-bytes = 4 MBit", "actors.groups.default.window-bytes = 4 MBit is not a number of bytes: write such as 65536, 64 KiB or 16 MiB")]
    [InlineData("commit = all", "window-bytes = 64 KB", "actors.groups.default.window-bytes = 64 KB has two readings: write 64 kB for thousands, or 64 KiB for powers of 1024")]
    [InlineData("commit = all", "window-bytes = 4 mb", "actors.groups.default.window-bytes = 4 mb has two readings: write 4 MB for thousands, or 4 MiB for powers of 1024")]
    [InlineData("commit = all", "max-sessions = 0", "actors: group 'default': max-sessions must be above 0")]
    [InlineData("commit = all", "max-sessions = 1.5", "actors.groups.default.max-sessions = 1.5 is not a whole number from -2147483648 to 2147483647")]
    [InlineData("commit = all", "state-machine = inventry", "actors.groups.default.state-machine = inventry is not registered; did you mean inventory?")]
    [InlineData("commit = all", "state-machine = ledger", "actors.groups.default.state-machine = ledger is not registered; registered are key-value, inventory")]
    [InlineData("n2 = \"127.0.0.1:4052\"", "n2 = \"0.0.0.0:4052\" }\n  insecure = on\n  nodes {", "actors.nodes.n2 = 0.0.0.0:4052 is not an address that other nodes can connect to: write the address of the machine, such as \"10.0.0.1:4052\"")]
    [InlineData("cluster = demo", "cluster = demo, keyspaces.orders { shard-keys = 2 }", "actors.keyspaces.orders.shard-keys is not a setting; did you mean shard-key?")]
    [InlineData("cluster = demo", "cluster = demo, keyspaces.orders { copies = 4 }", "actors: keyspace 'orders': copies must be from 1 to the number of nodes that may hold shards (3), is 4")]
    [InlineData("cluster = demo", "cluster = demo, keyspaces.orders { copies = 0 }", "actors.keyspaces.orders.copies = 0 must be at least 1")]
    [InlineData("cluster = demo", "cluster = demo, keyspaces.orders { shards = 2000 }", "actors: keyspace 'orders': shards must be from 1 to 1024, is 2000")]
    [InlineData("cluster = demo", "cluster = demo, keyspaces.orders { shard-key = -1 }", "actors: keyspace 'orders': shard-key must be from 0 to 16, is -1")]
    [InlineData("cluster = demo", "cluster = demo, keyspaces.orders { on = [sdd] }\n  tags.ssd = [n1]", "actors.keyspaces.orders.on names the tag 'sdd', which is not in actors.tags; did you mean ssd?")]
    [InlineData("cluster = demo", "cluster = demo, keyspaces.orders { on = [ssd] }\n  tags.ssd = [n4]", "actors.tags.ssd names 'n4', which is not one of actors.nodes: n1, n2, n3")]
    [InlineData("cluster = demo", "cluster = demo, keyspaces.default { }", "actors.groups.default: the name belongs to keyspace 'default': choose another name")]
    [InlineData("cluster = demo", "cluster = demo, regions { eu = [n1], us = [n2] }\n  tags.ssd = [n2]\n  keyspaces.orders { home = eu, on = [ssd] }", "actors: keyspace 'orders': no node may hold shards: change home or on")]
    [InlineData("cluster = demo", "cluster = demo, keyspaces.orders { min-in-view = 4 }", "actors: keyspace 'orders': min-in-view must be from 1 to copies (3), is 4")]
    [InlineData("cluster = demo", "cluster = demo, regions { eu = [n1], us { a = [n1] } }", "actors.regions.us.a names n1, which is in eu already: a node is in one zone")]
    [InlineData("cluster = demo", "cluster = demo, regions { eu = [n9] }", "actors.regions: node = 'n9' is not one of actors.nodes; did you mean n1?")]
    [InlineData("cluster = demo", "cluster = demo, keyspaces.orders { home = eu }", "actors.keyspaces.orders.home = eu has no nodes in actors.regions; write such as actors.regions.eu = [n1, n2, n3]")]
    [InlineData("cluster = demo", "cluster = demo, regions { eu = [n1] }\n  keyspaces.orders { home = eu, copies = 2 }", "actors: keyspace 'orders': copies must be from 1 to the number of nodes that may hold shards (1), is 2")]
    [InlineData("cluster = demo", "cluster = demo, region-delay = 40 ms", "actors.region-delay is the delay between regions: name them in actors.regions")]
    [InlineData("cluster = demo", "cluster = demo, balance { replace-after = 0 s }", "actors.balance.replace-after must be above 0")]
    [InlineData(
        "cluster = demo", "cluster = demo, disk-reserve = 10", "actors.disk-reserve = 10 bytes is too little: it must be at least 32 MiB")]
    [InlineData("cluster = demo", "cluster = demo, call-timeout = 500 ms", "actors.call-timeout must be at least 1 s")]
    [InlineData("cluster = demo", "cluster = demo, telemetry { otlp = here }", "actors.telemetry.otlp = here is not the URL of a collector: write such as \"http://127.0.0.1:4318\"")]
    [InlineData("cluster = demo", "cluster = demo, telemetry { share = 2 }", "actors.telemetry.share = 2 is not a share: write a number from 0 to 1, such as 0.01")]
    [InlineData("cluster = demo", "cluster = demo, insecure = maybe", "actors.insecure = maybe is not a switch: write on or off")]
    public void A_wrong_setting_is_refused_in_one_line_that_names_it(string good, string bad, string message)
    {
        Assert.Contains(good, Good, StringComparison.Ordinal);
        var config = ConfigurationFactory.ParseString(Good.Replace(good, bad, StringComparison.Ordinal));

        Assert.Equal(message, Assert.Throws<ConfigurationException>(() => ReplicationOptions.Read(config, OwnMachines)).Message);
    }

    [Fact]
    public void Insecure_allows_addresses_that_other_machines_can_reach()
    {
        var text = Good.Replace("n2 = \"127.0.0.1:4052\"", "n2 = \"10.0.0.2:4052\"", StringComparison.Ordinal)
            .Replace("http { port = 8081 }", "http { host = \"0.0.0.0\", port = 8081 }\n  insecure = on", StringComparison.Ordinal);

        var settings = ReplicationOptions.Read(ConfigurationFactory.ParseString(text), OwnMachines).Validated();

        Assert.Equal(new NodeAddress("10.0.0.2", 4052), settings.Nodes[new NodeId("n2")]);
        Assert.True(settings.MayBeReached);
    }

    [Fact]
    public void A_missing_block_is_named()
    {
        var config = ConfigurationFactory.ParseString("akka.loglevel = INFO");

        Assert.Equal("actors is missing: this block has the settings of this node", Assert.Throws<ConfigurationException>(() => ReplicationOptions.Read(config)).Message);
    }

    [Fact]
    public void Missing_settings_have_their_defaults()
    {
        var settings = ReplicationOptions.Read(ConfigurationFactory.ParseString(Good)).Validated();

        var group = Assert.Single(settings.Groups);
        Assert.Equal(Default(group), group);
        Assert.IsType<KeyValueMachine>(group.StateMachine());
        Assert.Equal(new ClientSettings(), settings.Client);
    }

    [Fact]
    public void Every_setting_is_read()
    {
        var config = ConfigurationFactory.ParseString(Good.Replace("commit = all", """
            protocol = primary-backup
                  commit = majority
                  members = [n1, n2]
                  min-in-view = 1
                  heartbeat-interval = 20 ms
                  election-timeout = 0.2 s
                  kick-after = 1 m
                  reads = lease
                  lease-duration = 120 ms
                  max-clock-drift = 0.02
                  max-lag-entries = 15
                  max-lag-bytes = 2 kB
                  max-lag-time = 4 s
                  max-pending-entries = 11
                  max-pending-bytes = 1 kB
                  max-command-bytes = 64 KiB
                  window-bytes = 2 MB
                  log-cache-bytes = 1 GiB
                  log-limit-bytes = 1 MiB
                  transfer-chunk-bytes = 8 KiB
                  transfer-bytes-per-second = 1 MiB
                  state-flush-interval = 10ms
                  max-sessions = 12
                  session-timeout = 2 h
                  token-retention = 3 d
                  max-tokens = 13
                  max-token-bytes = 1 MiB
                  events-kept = 14
                  state-machine = inventory
            """, StringComparison.Ordinal).Replace("window = 1024", """
            request-timeout = 3 s
              window = 7
              max-queued = 8
              min-retransmit = 9 ms
            """, StringComparison.Ordinal));

        var settings = ReplicationOptions.Read(config, OwnMachines).Validated();

        Assert.Equal("demo", settings.Cluster);
        Assert.Equal(new NodeId("n1"), settings.Node);
        Assert.Equal("data/n1", settings.DataDirectory);
        Assert.Equal(new NodeAddress("127.0.0.1", 8081), settings.Http);
        Assert.Equal(new NodeAddress("127.0.0.1", 4051), settings.Address);
        Assert.Equal(["n1", "n2", "n3"], settings.Nodes.Keys.Select(n => n.Value));
        Assert.Equal(
            new ClientSettings { RequestTimeout = TimeSpan.FromSeconds(3), Window = 7, MaxQueued = 8, MinRetransmit = TimeSpan.FromMilliseconds(9) },
            settings.Client);
        var group = Assert.Single(settings.Groups);
        Assert.IsType<Inventory>(group.StateMachine());
        Assert.Equal([new NodeId("n1"), new NodeId("n2")], group.InitialMembers);
        Assert.Equal(
            new GroupSettings
            {
                Id = new GroupId("default"),
                InitialMembers = group.InitialMembers,
                Commit = CommitRule.Majority,
                MinInView = 1,
                HeartbeatInterval = TimeSpan.FromMilliseconds(20),
                ElectionTimeout = TimeSpan.FromMilliseconds(200),
                KickAfter = TimeSpan.FromMinutes(1),
                Reads = ReadGuard.Lease,
                LeaseDuration = TimeSpan.FromMilliseconds(120),
                MaxClockDrift = 0.02,
                MaxLagEntries = 15,
                MaxLagBytes = 2000,
                MaxLagTime = TimeSpan.FromSeconds(4),
                MaxPendingEntries = 11,
                MaxPendingBytes = 1000,
                MaxCommandBytes = 65_536,
                WindowBytes = 2_000_000,
                LogCacheBytes = 1 << 30,
                LogLimitBytes = 1 << 20,
                TransferChunkBytes = 8192,
                TransferBytesPerSecond = 1 << 20,
                StateFlushInterval = TimeSpan.FromMilliseconds(10),
                MaxSessions = 12,
                SessionTimeout = TimeSpan.FromHours(2),
                TokenRetention = TimeSpan.FromDays(3),
                MaxTokens = 13,
                MaxTokenBytes = 1 << 20,
                EventsKept = 14,
                StateMachine = group.StateMachine,
            },
            group);
    }

    [Theory]
    [InlineData("5 seconds", 5_000)]
    [InlineData("1 minute", 60_000)]
    [InlineData("10\u00A0ms", 10)]
    [InlineData("0.5s", 500)]
    [InlineData("2 Hours", 7_200_000)]
    [InlineData("90 sec", 90_000)]
    [InlineData("1 week", 604_800_000)]
    [InlineData("2500 micros", 2.5)]
    [InlineData("3000000 ns", 3)]
    public void A_duration_has_the_units_of_HOCON_and_of_people(string text, double milliseconds) =>
        Assert.Equal(TimeSpan.FromMilliseconds(milliseconds), Group($"token-retention = \"{text}\"").TokenRetention);

    [Theory]
    [InlineData("16M", 16 << 20)]
    [InlineData("16 m", 16 << 20)]
    [InlineData("256KiB", 256 << 10)]
    [InlineData("256 kib", 256 << 10)]
    [InlineData("1 mebibyte", 1 << 20)]
    [InlineData("2 MB", 2_000_000)]
    [InlineData("100 kilobytes", 100_000)]
    [InlineData("100000 bytes", 100_000)]
    [InlineData("0.5G", 1 << 29)]
    public void A_size_has_the_units_of_HOCON(string text, int bytes) => Assert.Equal(bytes, Group($"window-bytes = {text}").WindowBytes);

    [Fact]
    public void Words_are_read_in_any_letter_case()
    {
        var group = Group("protocol = Primary-Backup, commit = All, durability = FSYNC, reads = Barrier, state-machine = Key-Value");

        Assert.Equal((Protocol.PrimaryBackup, CommitRule.All, ReadGuard.Barrier), (group.Protocol, group.Commit, group.Reads));
        Assert.True(ReplicationOptions.Read(ConfigurationFactory.ParseString(Good.Replace("node = n1", "node = n1, insecure = On", StringComparison.Ordinal))).Insecure);
    }

    [Fact]
    public void Members_may_be_numbered_as_in_a_properties_file() => Assert.Equal(["n2", "n1"], Group("members.1 = n1, members.0 = n2, min-in-view = 1").InitialMembers.Select(member => member.Value));

    [Fact]
    public void Null_removes_a_setting_of_an_included_file()
    {
        var text = Good.Replace("commit = all", "commit = null, members = null, max-sessions = null", StringComparison.Ordinal).Replace("http { port = 8081 }", "http = null\n  nodes.n3 = null", StringComparison.Ordinal);

        var settings = ReplicationOptions.Read(ConfigurationFactory.ParseString(text)).Validated();

        Assert.Null(settings.Http);
        Assert.Equal(["n1", "n2"], settings.Nodes.Keys.Select(node => node.Value));
        Assert.Equal(Default(settings.Groups[0]), settings.Groups[0]);
    }

    [Fact]
    public void Code_and_HOCON_give_the_same_settings()
    {
        var options = new ReplicationOptions
        {
            Cluster = "demo",
            Node = "n1",
            DataDirectory = "data/n1",
            Http = new NodeAddress("127.0.0.1", 8081),
            Nodes = { ["n1"] = "127.0.0.1:4051", ["n2"] = "127.0.0.1:4052", ["n3"] = "127.0.0.1:4053" },
        };
        options.AddGroup("default", () => new KeyValueMachine(), group => group with { MinInView = 2 });

        var inCode = options.Validated();
        var inHocon = ReplicationOptions.Read(ConfigurationFactory.ParseString(Good)).Validated();

        Assert.Equal(inHocon.Maps.InitialMembers, inCode.Maps.InitialMembers);
        inHocon = inHocon with { Maps = inCode.Maps, LaterKeyspace = inCode.LaterKeyspace };
        Assert.Equal(inHocon.Roles, inCode.Roles);
        Assert.Equal(inHocon.Zones, inCode.Zones);
        Assert.Equivalent(inHocon.HttpAccess, inCode.HttpAccess, strict: true);
        Assert.Equal(inHocon.Seeds, inCode.Seeds);
        Assert.Equal(inHocon.DefaultMembers, inCode.DefaultMembers);
        Assert.Equal(inHocon.Joining.InitialNodes, inCode.Joining.InitialNodes);
        inHocon = inHocon with { Seeds = inCode.Seeds, DefaultMembers = inCode.DefaultMembers, Joining = inCode.Joining };
        inHocon = inHocon with { Roles = inCode.Roles, Zones = inCode.Zones, HttpAccess = inCode.HttpAccess };
        Assert.Equal(inHocon with { Nodes = inCode.Nodes, Groups = inCode.Groups, BroadcastGroups = inCode.BroadcastGroups, Keyspaces = inCode.Keyspaces }, inCode);
        Assert.Equal(inHocon.Nodes, inCode.Nodes);
        Assert.Equal(Default(inHocon.Groups[0]), Default(inCode.Groups[0]) with { InitialMembers = inHocon.Groups[0].InitialMembers, StateMachine = inHocon.Groups[0].StateMachine });
        Assert.Equal(inHocon.Groups[0].InitialMembers, inCode.Groups[0].InitialMembers);
    }

    [Fact]
    public void A_group_that_appears_twice_is_refused()
    {
        var options = new ReplicationOptions { Cluster = "demo", Node = "n1", DataDirectory = "data/n1", Nodes = { ["n1"] = "127.0.0.1:4051" } };
        options.AddGroup("a", () => new KeyValueMachine());
        options.AddGroup("a", () => new KeyValueMachine());

        Assert.Equal("actors.groups: a appears twice", Assert.Throws<ConfigurationException>(options.Validated).Message);
    }

    [Theory]
    [InlineData("n1", 8081)]
    [InlineData("n2", 8082)]
    [InlineData("n3", 8083)]
    public void The_files_in_config_are_complete_and_show_the_defaults(string node, int httpPort)
    {
        var config = ConfigFile.Load(Path.Combine(AppContext.BaseDirectory, "config", $"{node}.conf"));

        var settings = ReplicationOptions.Read(config).Validated();

        Assert.Equal(node, settings.Node.Value);
        Assert.Equal(new NodeAddress("127.0.0.1", httpPort), settings.Http);
        Assert.Equal(Default(settings.Groups[0]), settings.Groups[0]);
        Assert.Equal(new ClientSettings(), settings.Client);
    }

    [Theory]
    [InlineData("node", "nod", 1)]
    [InlineData("nodes", "ndoes", 1)]
    [InlineData("window", "windows", 1)]
    [InlineData("chain", "train", 2)]
    [InlineData("", "abc", 3)]
    public void The_distance_of_two_words_is_the_number_of_edits(string a, string b, int edits)
    {
        Assert.Equal(edits, Nearest.Edits(a, b));
        Assert.Equal(edits, Nearest.Edits(b, a));
    }

    private static GroupSettings Group(string settings) =>
        Assert.Single(ReplicationOptions.Read(ConfigurationFactory.ParseString(Good.Replace("commit = all", settings, StringComparison.Ordinal))).Validated().Groups);

    /// <summary>Default settings with only the required values of <paramref name="group"/>.</summary>
    private static GroupSettings Default(GroupSettings group) => new() { Id = group.Id, InitialMembers = group.InitialMembers, StateMachine = group.StateMachine };
}
