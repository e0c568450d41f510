using System.CommandLine;
using System.CommandLine.Invocation;
using Actors.Benchmarks.Ageing;
using Actors.Benchmarks.Backlogs;
using Actors.Benchmarks.Backups;
using Actors.Benchmarks.Broadcast;
using Actors.Benchmarks.Caches;
using Actors.Benchmarks.Delivery;
using Actors.Benchmarks.Failover;
using Actors.Benchmarks.Growth;
using Actors.Benchmarks.Growth.Visits;
using Actors.Benchmarks.Journals;
using Actors.Benchmarks.Latency;
using Actors.Benchmarks.Limping;
using Actors.Benchmarks.Load;
using Actors.Benchmarks.Moves;
using Actors.Benchmarks.Nodes;
using Actors.Benchmarks.Once;
using Actors.Benchmarks.Page;
using Actors.Benchmarks.Shops;
using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks;

/// <summary>The command line. Each command reads its options, and leaves the rest to the run of its name.</summary>
internal static class Program
{
    private const string Ours = "actors";
    private static readonly TimeSpan TimeToCleanUp = TimeSpan.FromSeconds(30);

    private static async Task<int> Main(string[] args)
    {
        var root = new RootCommand("Measures replicated systems side by side on this machine. Its README.md explains the measurements.")
        {
            ThroughputCommand("writes", "Throughput, latency and server CPU of acknowledged writes", Operation.Write, args),
            ThroughputCommand("reads", "Throughput, latency and server CPU of linearizable reads", Operation.Read, args),
            ApplicationCommand(args),
            NewKeysCommand(args),
            KillsCommand(args),
            HttpCommand(args),
            YcsbCommand(args),
            FailoverCommand(args),
            ShardsCommand(args),
            MovesCommand(args),
            NearCommand(args),
            SoakCommand(args),
            BusyCommand(args),
            LimpingCommand(args),
            IdleCommand(args),
            PageCommand(args),
            DeliveryCommand(args),
            TransferCommand(args),
            ChangeCommand(args),
            NodesCommand(args),
            ClientsCommand(args),
            BackupCommand(args),
            IncrementsCommand(args),
            IncrementWritesCommand(args),
            RestoreCommand(args),
            StartCommand(args),
            PersistenceCommand(args),
            ImportCommand(args),
            ProjectionCommand(args),
            CatchUpCommand(args),
            GrowthCommand(args),
            AgeingCommand(args),
            BacklogCommand(args),
            OnceCommand(args),
            BytesCommand(args),
            LawsCommand(args),
            BroadcastCommand(args),
            EdgeCommand(args),
            EdgeCostsCommand(args),
            NetworkCommand(args),
            Hidden<DriveOrder, DriveResult>(Driver.Command, Driver.RunAsync),
            Hidden<FaultOrder, FaultResult>(FaultInjector.Command, FaultInjector.RunAsync),
            Hidden<JournalOrder, JournalResult>(JournalApplication.Command, JournalApplication.RunAsync),
            Hidden<JournalOrder, ProjectionResult>(ProjectionApplication.Command, ProjectionApplication.RunAsync),
            Hidden<ImportOrder, List<string[]>>(ImportBenchmark.Command, ImportBenchmark.MeasureAsync),
            Hidden<ClientsOrder, double>(ClientsRun.Command, ClientsRun.ServeAsync),
            Hidden<GrowthOrder, GrowthResult>(GrowthNode.Command, GrowthNode.RunAsync),
            Hidden<JournalOrder, bool>(VisitApplication.Command, VisitApplication.RunAsync),
            Hidden<JournalBackupOrder, long>(JournalBackup.Command, JournalBackup.WriteAsync),
            Hidden<AgeingOrder, AgeingResult>(AgeingApplication.Command, AgeingApplication.RunAsync),
            Hidden<BacklogOrder, List<string[]>>(BacklogApplication.Command, BacklogApplication.RunAsync),
            Hidden<OnceOrder, List<string[]>>(OnceApplication.Command, OnceApplication.RunAsync),
            Hidden<BytesOrder, BytesResult>(BytesRun.Command, BytesRun.CountAsync),
            Hidden<LawOrder, LawResult>(LawProbe.Command, LawProbe.RunAsync),
            Hidden<ShopOrder, RoundResult>(ShopRound.Command, ShopRound.RunAsync),
            Hidden<ShopOrder, TrialResults>(ShopFaults.Command, ShopFaults.RunAsync),
            AkkaNodeCommand(),
            DeliveryReceiverCommand(),
            BroadcastMemberCommand(),
        };
        try
        {
            var parsed = root.Parse(args);
            if (parsed.Action is ParseErrorAction error)
                error.ShowHelp = false;
            return await parsed.InvokeAsync(new InvocationConfiguration { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = TimeToCleanUp });
        }
        catch (BenchmarkException e)
        {
            Console.Error.WriteLine(e.Message);
            return 1;
        }
        catch (OperationCanceledException)
        {
            return 130;
        }
    }

    private static Command ThroughputCommand(string name, string description, Operation operation, string[] args)
    {
        var against = Names("--against", "The other systems to compare with. Each ratio is our value divided by theirs", "etcd,redis");
        var outstanding = Numbers("--outstanding", "Requests in flight", "1,64,256");
        var seconds = Number("--seconds", "Length of each measurement in seconds", 5);
        var warmup = WarmupOption();
        var rounds = Number("--rounds", "How many times each measurement is repeated", 5);
        var valueBytes = Number("--value-bytes", "Length of the written value in bytes", 100);
        var hotKey = new Option<bool>("--hot-key") { Description = "All requests are for one key, which a second client writes all the time" };
        var keepRunning = new Option<bool>("--keep-running") { Description = "Start and warm up each system once, for short rounds" };
        var command = new Command(name, description) { against, outstanding, seconds, warmup, rounds, valueBytes, hotKey, keepRunning };
        return Run(command, args, (parsed, report, cancellation) =>
            ThroughputRun.RunAsync(
                new ThroughputRun.Options(
                    operation, parsed.GetRequiredValue(against), parsed.GetRequiredValue(outstanding), parsed.GetRequiredValue(rounds),
                    parsed.GetRequiredValue(seconds), parsed.GetValue(warmup), parsed.GetRequiredValue(valueBytes),
                    parsed.GetValue(hotKey), parsed.GetValue(keepRunning)),
                report, cancellation));
    }

    private static Command ApplicationCommand(string[] args)
    {
        var systems = new Option<string>("--systems")
        {
            Description = "The systems, separated by commas. Each ratio is the value of the first, divided by that of another",
            DefaultValueFactory = _ => "actors,actors-ordinary,actors-resolver,akka-sql,orleans",
        };
        var known = Enum.GetValues<ShopPart>().ToDictionary(part => part.Name(), part => (ShopPart?)part);
        var all = string.Join(',', known.Keys);
        var usual = string.Join(',', known.Keys.Except(["indexes", "index-growth", "chores"]));
        var entities = Number("--entities", "The size to which index-growth and chores fill each list", 1_000_000);
        var parts = List("--parts", $"What is measured: {all}", usual, text => known.GetValueOrDefault(text));
        var rounds = Number("--rounds", "How often the parts from launch to idle are measured", 3);
        var seconds = Number("--seconds", "Length of each of their measurements in seconds", 10);
        var warmup = WarmupOption();
        var outstanding = Number("--outstanding", "Requests in flight for the rates", 64);
        var strikes = Number("--times", "How often each fault happens", 10);
        var restarts = Number("--restarts", "The number of rolling restarts", 1);
        var settle = Number("--settle", "The longest wait until the nodes have their usual time-outs, in seconds", 45, least: 0);
        var minutes = Number("--minutes", "A system begins no further fault or restart after this many minutes of them", 60);
        var orleans = new Option<string?>("--orleans") { Description = "A clone of dotnet/orleans, which has the SQL scripts of Orleans" };
        var logs = new Option<string>("--logs")
        {
            Description = "The folder for the logs of the nodes, which are kept",
            DefaultValueFactory = _ => "artifacts/application",
        };
        var noBuild = new Option<bool>("--no-build") { Description = "Uses the applications as an earlier run has built them" };
        const string Description =
            "Rates and failovers of sharded carts behind HTTP, beside Akka.Persistence.Sql, Orleans and Marten; needs root";
        var command = new Command("application", Description)
        {
            systems, parts, rounds, seconds, warmup, outstanding, strikes, restarts, settle, minutes, orleans, logs, noBuild, entities,
        };
        return Run(command, args, (parsed, report, cancellation) => ShopRun.RunAsync(
            [.. parsed.GetRequiredValue(systems).Split(',').Select(name => ShopSystem.Named(name, parsed.GetValue(orleans)))],
            new ShopRun.Options(
                parsed.GetRequiredValue(parts), parsed.GetRequiredValue(rounds), parsed.GetRequiredValue(seconds), parsed.GetValue(warmup),
                parsed.GetRequiredValue(outstanding), parsed.GetRequiredValue(strikes), parsed.GetRequiredValue(restarts),
                parsed.GetRequiredValue(settle), parsed.GetRequiredValue(minutes), parsed.GetRequiredValue(logs),
                Builds: !parsed.GetValue(noBuild), parsed.GetRequiredValue(entities)),
            report, cancellation));
    }

    private static Command NewKeysCommand(string[] args)
    {
        var against = Names("--against", "The systems to measure after the tool", "application,etcd,redis");
        var seconds = Number("--seconds", "Length of each measurement in seconds", 120);
        var keys = Number("--keys", "With one round, 'application' gets writes until it has this many keys", 10_000_000);
        var outstanding = Number("--outstanding", "Writes in flight", 256);
        var warmup = WarmupOption();
        var rounds = Number("--rounds", "How many times the systems take turns, each time with an empty state", 1);
        var scans = Number("--scans", "Scans of ten keys in flight beside the writes, on the systems of this library", 0, least: 0);
        var noTool = new Option<bool>("--no-tool") { Description = "Measure only the systems of --against" };
        var command = new Command("new-keys", "Minutes of writes to new random keys")
        {
            against, seconds, keys, outstanding, warmup, rounds, scans, noTool,
        };
        return Run(command, args, (parsed, report, cancellation) => NewKeysRun.RunAsync(
            new NewKeysRun.Options(
                [.. parsed.GetRequiredValue(against).Skip(parsed.GetValue(noTool) ? 1 : 0)], parsed.GetRequiredValue(seconds),
                parsed.GetRequiredValue(keys), parsed.GetRequiredValue(outstanding), parsed.GetValue(warmup),
                parsed.GetRequiredValue(rounds), parsed.GetRequiredValue(scans)),
            report, cancellation));
    }

    private static Command KillsCommand(string[] args)
    {
        var against = Names("--against", "Further systems of this library", Ours);
        var strikes = Number("--strikes", "How often nodes are killed in a round", 100);
        var allEvery = Number("--all-every", "One of so many strikes kills all nodes", 4);
        var keys = Number("--keys", "The mean number of answered writes between two strikes", 10_000);
        var rounds = Number("--rounds", "How many times the systems take turns", 1);
        var seed = Number("--seed", "Chooses the victims and the moments", Random.Shared.Next(1, 1_000_000));
        var command = new Command("kills", "Kills under writes to new keys") { against, strikes, allEvery, keys, rounds, seed };
        return Run(command, args, (parsed, report, cancellation) => KillsRun.RunAsync(
            new KillsRun.Options(
                parsed.GetRequiredValue(against), parsed.GetRequiredValue(strikes), parsed.GetRequiredValue(allEvery),
                parsed.GetRequiredValue(keys), parsed.GetRequiredValue(rounds), parsed.GetRequiredValue(seed)),
            report, cancellation));
    }

    private static Command HttpCommand(string[] args)
    {
        var puts = Number("--puts", "Puts in a request with many", 100);
        var requests = Number("--requests", "How many such requests are in flight. The other clients have as many puts in flight", 4);
        var rounds = Number("--rounds", "How many times each measurement is repeated", 3);
        var seconds = Number("--seconds", "Length of each measurement in seconds", 5);
        var warmup = WarmupOption();
        var command = new Command("http", "Puts over HTTP, beside the native client") { puts, requests, rounds, seconds, warmup };
        return Run(command, args, (parsed, report, cancellation) => HttpPutsRun.RunAsync(
            new HttpPutsRun.Options(
                parsed.GetRequiredValue(puts), parsed.GetRequiredValue(requests), parsed.GetRequiredValue(rounds),
                parsed.GetRequiredValue(seconds), parsed.GetValue(warmup)),
            report, cancellation));
    }

    private static Command YcsbCommand(string[] args)
    {
        var against = Names("--against", "The other systems to compare with", "etcd,redis");
        var keys = Number("--keys", "The number of keys", 1_000_000);
        var valueBytes = Number("--value-bytes", "Length of each value in bytes", 1000);
        var outstanding = Number("--outstanding", "Requests in flight", 256);
        var seconds = Number("--seconds", "Length of each measurement in seconds", 120);
        var warmup = WarmupOption();
        const string Description = "YCSB's workloads A (50 % reads) and B (95 % reads) on many keys";
        var command = new Command("ycsb", Description) { against, keys, valueBytes, outstanding, seconds, warmup };
        return Run(command, args, (parsed, report, cancellation) => YcsbRun.RunAsync(
            new YcsbRun.Options(
                parsed.GetRequiredValue(against), parsed.GetRequiredValue(keys), parsed.GetRequiredValue(valueBytes),
                parsed.GetRequiredValue(outstanding), parsed.GetRequiredValue(seconds), parsed.GetValue(warmup)),
            report, cancellation));
    }

    private static Command FailoverCommand(string[] args)
    {
        var against = Names("--against", "The systems to compare with primary-backup. chain and chain-lease: the fault hits the head, the middle and the tail in turn. directed: primary-backup with views from the directory; the fault also hits the directory's primary. Other systems: the fault hits the leader that they elected", "etcd");
        var faults = List("--faults", "kill (kill -9 of the leader), cut (the leader's packets are dropped; needs root), or both", "kill",
            text => Enum.TryParse<Fault>(text, ignoreCase: true, out var fault) ? fault : (Fault?)null);
        var times = Number("--times", "How many times each fault is injected", 20);
        var loops = Number("--loops", "How many programs take the processor during each fault", 0, least: 0);
        return Run(new Command("failover", "Time from a fault of the leader, or of a chain's replica, to the next acknowledged write") { against, faults, times, loops }, args,
            (parsed, report, cancellation) => FailoverRun.RunAsync(
                new FailoverRun.Options(parsed.GetRequiredValue(against), parsed.GetRequiredValue(faults), parsed.GetRequiredValue(times), parsed.GetRequiredValue(loops)), report, cancellation));
    }

    private static Command ShardsCommand(string[] args)
    {
        var times = Number("--times", "How many times a node is killed", 20);
        return Run(new Command("shards", "Time from kill -9 of a node that leads a third of the shards of a keyspace until all shards take writes, compared with a Redis cluster") { times }, args,
            (parsed, report, cancellation) => ShardFailoverRun.RunAsync(new ShardFailoverRun.Options(parsed.GetRequiredValue(times)), report, cancellation));
    }

    private static Command MovesCommand(string[] args)
    {
        var times = Number("--times", "How many times the keys move", 6);
        var megabytes = Number("--megabytes", "The size of all values, in MB", 100);
        var outstanding = Number("--outstanding", "Additions in flight", 64);
        var alone = new Option<bool>("--alone") { Description = "Leaves the Redis cluster and Akka.Cluster.Sharding out" };
        return Run(new Command("moves", "Throughput and the longest wait while a third of all keys moves to another shard, compared with a Redis cluster and Akka.Cluster.Sharding") { times, megabytes, outstanding, alone }, args,
            (parsed, report, cancellation) => MoveRun.RunAsync(
                new MoveRun.Options(parsed.GetRequiredValue(times), parsed.GetRequiredValue(megabytes), parsed.GetRequiredValue(outstanding), !parsed.GetValue(alone)), report, cancellation));
    }

    private static Command NearCommand(string[] args)
    {
        var times = Number("--times", "The number of keys", 200);
        var shared = new Option<bool>("--shared") { Description = "With near-copies = region" };
        return Run(new Command("near", "Near reads of keys in another region") { times, shared }, args,
            (parsed, report, cancellation) => NearRun.RunAsync(parsed.GetRequiredValue(times), parsed.GetValue(shared), report, cancellation));
    }

    private static Command SoakCommand(string[] args)
    {
        var system = new Option<string>("--system") { Description = "The system to measure", DefaultValueFactory = _ => Ours };
        var minutes = Number("--minutes", "Length of the run in minutes", 10);
        var outstanding = Number("--outstanding", "Writes in flight", 64);
        var warmup = WarmupOption();
        const string Description = "Elections, memory, throughput and the longest write during minutes of writes";
        var command = new Command("soak", Description) { system, minutes, outstanding, warmup };
        return Run(command, args, (parsed, report, cancellation) => SoakRun.RunAsync(
            new SoakRun.Options(
                parsed.GetRequiredValue(system), parsed.GetRequiredValue(minutes), parsed.GetRequiredValue(outstanding),
                parsed.GetValue(warmup)),
            report, cancellation));
    }

    private static Command BusyCommand(string[] args)
    {
        var against = Names("--against", "The other systems to compare with", "etcd");
        var loops = Numbers("--loops", "Number of busy programs that compete for the processor", "10,40");
        var seconds = Number("--seconds", "Length of each measurement in seconds", 120);
        var outstanding = Number("--outstanding", "Writes in flight", 16);
        return Run(new Command("busy", "Elections and the longest write on a machine that other programs keep busy") { against, loops, seconds, outstanding }, args,
            (parsed, report, cancellation) => BusyRun.RunAsync(
                new BusyRun.Options(parsed.GetRequiredValue(against), parsed.GetRequiredValue(loops), parsed.GetRequiredValue(seconds), parsed.GetRequiredValue(outstanding)),
                report, cancellation));
    }

    private static Command LimpingCommand(string[] args)
    {
        var against = Names("--against", "The other systems to compare with", "etcd");
        var known = Enum.GetValues<LimpingPart>().ToDictionary(part => part.ToString().ToLowerInvariant(), part => (LimpingPart?)part);
        var all = string.Join(',', known.Keys);
        var parts = List("--parts", $"What is measured: {all}", all, text => known.GetValueOrDefault(text));
        var clients = Numbers("--clients", "Clients that send bulk writes", "8,180,8");
        var seconds = Number("--seconds", "Length of each measurement in seconds", 6);
        var settle = Number("--settle", "Seconds with slow disks before a measurement", 15, least: 0);
        var command = new Command("limping", "Writes with slow disks, and with too many clients")
        {
            against, parts, clients, seconds, settle,
        };
        return Run(command, args, (parsed, report, cancellation) => LimpingRun.RunAsync(
            new LimpingRun.Options(
                parsed.GetRequiredValue(against), parsed.GetRequiredValue(parts), parsed.GetRequiredValue(clients),
                parsed.GetRequiredValue(seconds), parsed.GetRequiredValue(settle)),
            report, cancellation));
    }

    private static Command IdleCommand(string[] args)
    {
        var against = Names("--against", "The other systems to compare with. akka is a three-node Akka.Cluster without further actors", "akka");
        var seconds = Number("--seconds", "Length of each measurement in seconds", 30);
        var groups = Number("--groups", "Our system is also measured with this number of groups", 1);
        return Run(new Command("idle", "CPU and memory of servers that receive no requests") { against, seconds, groups }, args,
            (parsed, report, cancellation) => IdleRun.RunAsync(
                new IdleRun.Options(parsed.GetRequiredValue(against), parsed.GetRequiredValue(seconds), parsed.GetRequiredValue(groups)), report, cancellation));
    }

    private static Command PageCommand(string[] args)
    {
        var seconds = Number("--seconds", "Length of each measurement of CPU time in seconds", 30);
        return Run(new Command("page", "How fast the page of a node appears and draws, and the CPU time that it costs the node") { seconds }, args,
            (parsed, report, cancellation) => PageRun.RunAsync(parsed.GetRequiredValue(seconds), report, cancellation));
    }

    private static Command DeliveryCommand(string[] args)
    {
        var bursts = Numbers("--bursts", "Number of messages that are sent at once", "1,200,1000,3000,20000");
        var loss = Numbers("--loss", "Percentages of messages between the processes that are lost. A run without loss is always included", "1,10,30");
        var lossBurst = Number("--loss-burst", "Number of messages that are sent at once in the runs with loss", 2000);
        var tails = Number("--tails", "How many times the last message is lost", 10);
        var rounds = Number("--rounds", "How many times each measurement is repeated", 3);
        var messageBytes = Number("--message-bytes", "Length of a message in bytes", 100);
        return Run(new Command("delivery", "Reliable delivery from one process to another, compared with Akka.Delivery") { bursts, loss, lossBurst, tails, rounds, messageBytes }, args,
            (parsed, report, cancellation) => DeliveryRun.RunAsync(
                new DeliveryRun.Options(
                    parsed.GetRequiredValue(bursts), parsed.GetRequiredValue(loss), parsed.GetRequiredValue(lossBurst), parsed.GetRequiredValue(tails),
                    parsed.GetRequiredValue(rounds), parsed.GetRequiredValue(messageBytes)),
                report, cancellation));
    }

    private static Command ChangeCommand(string[] args)
    {
        var times = Number("--times", "How often each change is made", 10);
        var outstanding = Number("--outstanding", "Writes in flight", 64);
        var megabytes = Number("--megabytes", "The size of the state, in MB", 100);
        return Run(new Command("change", "The pause of writes while a group changes its protocol") { times, outstanding, megabytes }, args,
            (parsed, report, cancellation) => ChangeRun.RunAsync(parsed.GetRequiredValue(times), parsed.GetRequiredValue(outstanding), parsed.GetRequiredValue(megabytes), report, cancellation));
    }

    private static Command NodesCommand(string[] args)
    {
        var outstanding = Number("--outstanding", "Writes in flight", 4);
        return Run(new Command("nodes", "Writes while a cluster grows from three nodes to five and shrinks again") { outstanding }, args,
            (parsed, report, cancellation) => NodesRun.RunAsync(parsed.GetRequiredValue(outstanding), report, cancellation));
    }

    private static Command ClientsCommand(string[] args)
    {
        var seconds = Number("--seconds", "Length of each measurement in seconds, and of the load before it", 15);
        return Run(new Command("clients", "The journal from a client node: its start, its rate, and a roll-out") { seconds }, args,
            (parsed, report, cancellation) => ClientsRun.RunAsync(parsed.GetRequiredValue(seconds), report, cancellation));
    }

    private static Command BackupCommand(string[] args)
    {
        var megabytes = Number("--megabytes", "Size of the keyspace", 2_000);
        return Run(new Command("backup", "Writes during the backup of 24 shards, and the size of a second backup") { megabytes }, args,
            (parsed, report, cancellation) => BackupRuns.UnderLoadAsync(parsed.GetRequiredValue(megabytes), report, cancellation));
    }

    private static Command IncrementsCommand(string[] args)
    {
        var events = Number("--events", "Size of the journal", 1_000_000, least: 10_000);
        var rounds = Number("--rounds", "Restores of each kind", 3);
        var to = new Option<string>("--to") { Description = "An s3:// address in place of a new folder", DefaultValueFactory = _ => "" };
        var endpoint = new Option<string>("--endpoint") { Description = "The URL of the S3 server", DefaultValueFactory = _ => "" };
        var command = new Command("increments", "The increments of a journal, and a restore through them") { events, rounds, to, endpoint };
        return Run(command, args, (parsed, report, cancellation) =>
        {
            var order =
                new IncrementOrder(parsed.GetValue(events), parsed.GetValue(rounds), parsed.GetValue(to)!, parsed.GetValue(endpoint)!);
            return new JournalIncrements(order, report, cancellation).RunAsync();
        });
    }

    private static Command IncrementWritesCommand(string[] args)
    {
        var rounds = Number("--rounds", "Turns of each cluster", 4);
        return Run(new Command("increment-writes", "Writes to 24 shards, with and without increments") { rounds }, args,
            (parsed, report, cancellation) => BackupRuns.BesideIncrementsAsync(parsed.GetRequiredValue(rounds), report, cancellation));
    }

    private static Command RestoreCommand(string[] args)
    {
        var megabytes = Number("--megabytes", "Size of the group; a tenth of it is measured too", 1_000);
        return Run(new Command("restore", "Backup and restore of one group, beside etcd's snapshot") { megabytes }, args,
            (parsed, report, cancellation) => BackupRuns.RoundTripAsync(parsed.GetRequiredValue(megabytes), report, cancellation));
    }

    private static Command TransferCommand(string[] args)
    {
        var system = new Option<string>("--system") { Description = "actors (primary-backup) or chain", DefaultValueFactory = _ => Ours };
        var megabytes = Number("--megabytes", "The size of the state, in MB", 1000);
        var outstanding = Number("--outstanding", "Writes in flight", 64);
        return Run(new Command("transfer", "Throughput of writes while a machine returns, with its data and without") { system, megabytes, outstanding }, args,
            (parsed, report, cancellation) => TransferRun.RunAsync(new TransferRun.Options(parsed.GetRequiredValue(system), parsed.GetRequiredValue(megabytes), parsed.GetRequiredValue(outstanding)), report, cancellation));
    }

    private static Command ProjectionCommand(string[] args)
    {
        var seconds = Number("--seconds", "Length of each measurement in seconds", 6);
        var warmup = Number("--warmup", "Seconds of load before it that are not counted", 12);
        return Run(new Command("projection", "From an event to its projection, beside Akka.Persistence.Sql") { seconds, warmup }, args,
            (parsed, report, cancellation) => ProjectionRun.LatencyAsync(
                new JournalOrder(parsed.GetRequiredValue(seconds), parsed.GetRequiredValue(warmup), 0), report, cancellation));
    }

    private static Command CatchUpCommand(string[] args)
    {
        var events = Number("--events", "The number of events in the journal", 400_000);
        return Run(new Command("catch-up", "A projection into a state machine that is rebuilt") { events }, args,
            (parsed, report, cancellation) => ProjectionRun.CatchUpAsync(
                new JournalOrder(0, 0, 0) { Backlog = parsed.GetRequiredValue(events) }, report, cancellation));
    }

    private static Command PersistenceCommand(string[] args)
    {
        var against = Names(
            "--against", "The journals to compare with: postgresql, sqlite, other-build, or backup for actors on a backup's node",
            "backup,postgresql");
        var rounds = Number("--rounds", "How many times the journals take turns", 1);
        var seconds = Number("--seconds", "Length of each measurement in seconds", 3);
        var warmup = Number("--warmup", "Seconds of load before the first measurement that are not counted", 12);
        var entities = Number("--entities", "The number of remembered entities", 10_000);
        var command = new Command("persistence", "Persistent actors and remembered entities, beside Akka.Persistence.Sql")
        {
            against, seconds, warmup, entities, rounds,
        };
        return Run(command, args, (parsed, report, cancellation) => JournalRun.RunAsync(
            parsed.GetRequiredValue(against), parsed.GetRequiredValue(rounds),
            new JournalOrder(parsed.GetRequiredValue(seconds), parsed.GetRequiredValue(warmup), parsed.GetRequiredValue(entities)),
            report, cancellation));
    }

    private static Command ImportCommand(string[] args)
    {
        var events = Number("--events", "The number of events in PostgreSQL", 5_000_000);
        var ids = Number("--ids", "The number of persistence ids, each with a snapshot", 10_000);
        var command = new Command("import", "The rate and memory of an import from SQL, and the length of its switch") { events, ids };
        return Run(command, args, (parsed, report, cancellation) => ImportBenchmark.RunAsync(
            new ImportOrder(parsed.GetRequiredValue(events), parsed.GetRequiredValue(ids)), report, cancellation));
    }

    private static Command GrowthCommand(string[] args)
    {
        var keys = Numbers("--keys", "The numbers of keys", "100000,1000000,10000000");
        var ids = Numbers("--ids", "The numbers of persistence ids", "10000,100000");
        var seconds = Number("--seconds", "Length of each measurement in seconds, and of the load before it that is not counted", 5);
        var memory = Number("--memory", "The setting actors.memory in MiB", 256, least: 32);
        var command = new Command("growth", "Processor time, start, memory and disk as the data grows") { keys, ids, seconds, memory };
        command.Add(VisitsCommand(args));
        return Run(command, args, (parsed, report, cancellation) =>
        {
            return GrowthRun.RunAsync([.. Orders(keys, isJournal: false), .. Orders(ids, isJournal: true)], report, cancellation);

            IEnumerable<GrowthOrder> Orders(Option<IReadOnlyList<int>> counts, bool isJournal) => parsed.GetRequiredValue(counts)
                .Select(count => new GrowthOrder(isJournal, count, parsed.GetRequiredValue(seconds), parsed.GetRequiredValue(memory)));
        });
    }

    private static Command VisitsCommand(string[] args)
    {
        var ids = Numbers("--ids", $"The numbers of persistence ids, with {OrderEvent.PerId} times as many events", "100000,1000000");
        var seconds = Number("--seconds", "Length of each measurement in seconds", 3);
        var rounds = Number("--rounds", "How many turns each journal takes at each size", 7);
        var warmups = Number("--warmup-rounds", "The rounds before them that are not counted", 4, least: 0);
        var onlyReads = new Option<bool>("--only-reads") { Description = "Measure only queries and rebuilds" };
        var command = new Command("journal", "A large journal beside PostgreSQL") { ids, seconds, rounds, warmups, onlyReads };
        return Run(command, args, async (parsed, report, cancellation) =>
        {
            var options = new VisitOptions(
                parsed.GetRequiredValue(ids), parsed.GetValue(seconds), parsed.GetValue(rounds), parsed.GetValue(warmups),
                parsed.GetValue(onlyReads));
            using var run = new VisitRun(options, report, cancellation);
            await run.RunAsync();
        });
    }

    private static Command StartCommand(string[] args)
    {
        var gigabytes = Number("--gigabytes", "The size of the state, in GB", 10);
        var times = Number("--times", "How many times the server is started after each kind of stop", 3);
        return Run(new Command("start", "Time from the start of a server with a large state to its first answers") { gigabytes, times }, args,
            (parsed, report, cancellation) => StartRun.RunAsync(new StartRun.Options(parsed.GetRequiredValue(gigabytes), parsed.GetRequiredValue(times)), report, cancellation));
    }

    private static Command AgeingCommand(string[] args)
    {
        const string Description = "Work, memory and disk while data of a constant size turns over. It fails unless they level off";
        var subjects = new Option<string>("--subjects")
        {
            Description = "What turns over, separated by commas",
            DefaultValueFactory = _ => string.Join(',', Subject.Names),
        };
        var turnovers = Number("--turnovers", "How often the live data is replaced", 50, least: 10);
        var seconds = Number("--seconds", "Each retention and each turnover in seconds. The live data grows with it", 1);
        var together = Number("--together", "How many subjects run at the same time, each on its own three nodes", 2);
        return Run(new Command("ageing", Description) { subjects, turnovers, seconds, together }, args, (parsed, report, cancellation) =>
            AgeingRun.RunAsync(
                [
                    .. from name in parsed.GetRequiredValue(subjects).Split(',')
                       select new AgeingOrder(name, parsed.GetRequiredValue(turnovers), parsed.GetRequiredValue(seconds)),
                ],
                parsed.GetRequiredValue(together), report, cancellation));
    }

    private static Command BacklogCommand(string[] args)
    {
        var seconds = Number("--seconds", "Length of each measurement in seconds", 10);
        var warmup = Number("--warmup", "Seconds of transfers before the measurement", 20);
        var timers = Number("--timers", "How many timers wait", 1_000_000);
        return Run(new Command("backlog", "Transfers between shards, effects, and timers") { seconds, warmup, timers }, args,
            (parsed, report, cancellation) => ApplicationRun.RunAsync(
                BacklogApplication.Command, "1,000 accounts in a keyspace on three nodes",
                new BacklogOrder(parsed.GetRequiredValue(seconds), parsed.GetRequiredValue(warmup), parsed.GetRequiredValue(timers)),
                report, cancellation));
    }

    private static Command OnceCommand(string[] args)
    {
        const string Description = "A class that runs once, beside the same class on every replica";
        var seconds = Number("--seconds", "Length of each measurement in seconds", 2);
        var rounds = Number("--rounds", "How many times each measurement is repeated", 7);
        return Run(new Command("once", Description) { seconds, rounds }, args, (parsed, report, cancellation) => ApplicationRun.RunAsync(
            OnceApplication.Command, Description, new OnceOrder(parsed.GetRequiredValue(seconds), parsed.GetRequiredValue(rounds)),
            report, cancellation));
    }

    private static Command BytesCommand(string[] args)
    {
        var replicas = Number("--replicas", "Number of replicas", 7);
        var outstanding = Number("--outstanding", "Writes in flight", 64);
        var seconds = Number("--seconds", "Length of each measurement in seconds", 10);
        var valueBytes = Number("--value-bytes", "Length of the written value in bytes", 100);
        return Run(new Command("bytes", "Bytes that each replica sends for a write, in primary-backup and in a chain; needs root") { replicas, outstanding, seconds, valueBytes }, args,
            (parsed, report, cancellation) => BytesRun.RunAsync(
                new BytesRun.Options(parsed.GetRequiredValue(replicas), parsed.GetRequiredValue(outstanding), parsed.GetRequiredValue(seconds), parsed.GetRequiredValue(valueBytes)),
                report, cancellation));
    }

    private static Command LawsCommand(string[] args)
    {
        var replicas = Numbers("--replicas", "Number of replicas", "2,3,5,7");
        var oneWay = Number("--one-way-ms", "One-way latency of the network in milliseconds", 10);
        var operations = Number("--operations", "Number of timed requests of each kind", 100);
        var plot = new Option<string>("--plot") { Description = "The PNG file for the plot", DefaultValueFactory = _ => "docs/latency.png" };
        return Run(new Command("laws", "Latencies of primary-backup and of chains on a network with a fixed latency, compared with the formulas for them; needs root") { replicas, oneWay, operations, plot }, args,
            (parsed, report, cancellation) => LawsRun.RunAsync(
                new LawsRun.Options(parsed.GetRequiredValue(replicas), parsed.GetRequiredValue(oneWay), parsed.GetRequiredValue(operations), parsed.GetRequiredValue(plot)),
                report, cancellation));
    }

    private static Command BroadcastCommand(string[] args)
    {
        var against = new Option<IReadOnlyList<string>>("--systems")
        {
            Description = $"Our specifications and the other system, separated by commas. Possible values: {string.Join(", ", BroadcastRun.Systems)}",
            DefaultValueFactory = _ => ["reliable-fifo", "uniform-total", BroadcastRun.PubSub],
            CustomParser = result => result.Tokens[0].Value.Split(','),
        };
        var outstanding = Numbers("--outstanding", "Number of messages that are in flight", "1,256");
        var seconds = Number("--seconds", "Length of each measurement in seconds", 3);
        var warmup = WarmupOption();
        var kills = Number("--kills", "How many times a sender is killed", 1);
        var rate = Number("--kill-rate", "Upper limit of messages per second for each of the two senders, one of which is killed", 60_000);
        return Run(new Command("broadcast", "Broadcast among three processes, compared with Akka's DistributedPubSub, and the messages that are lost when a sender is killed") { against, outstanding, seconds, warmup, kills, rate }, args,
            (parsed, report, cancellation) => BroadcastRun.RunAsync(
                new BroadcastRun.Options(
                    parsed.GetRequiredValue(against), parsed.GetRequiredValue(outstanding),
                    parsed.GetRequiredValue(seconds), parsed.GetValue(warmup),
                    parsed.GetRequiredValue(kills), parsed.GetRequiredValue(rate)),
                report, cancellation));
    }

    private static Command EdgeCommand(string[] args)
    {
        var against = Names("--against", "The peers that ours is measured beside: nginx, varnish, trafficserver, or distribution for ours in a delivery network", "nginx");
        var parts = List("--parts", "speed (hits and misses), mix (share of hits) and objects (cost of many small ones)", "speed,mix,objects",
            text => Enum.TryParse<EdgePart>(text, ignoreCase: true, out var part) ? part : (EdgePart?)null);
        var rounds = Number("--rounds", "How often everything is measured", 5);
        var seconds = Number("--seconds", "Length of each measurement in seconds", 3);
        var warmup = WarmupOption();
        return Run(new Command("edge", "Hits, misses and memory of HTTP caches, each on one core") { against, parts, rounds, seconds, warmup }, args, (parsed, report, cancellation) =>
            EdgeRun.RunAsync(
                new EdgeRun.Options(
                    parsed.GetRequiredValue(against), parsed.GetRequiredValue(parts), parsed.GetRequiredValue(rounds),
                    parsed.GetRequiredValue(seconds), parsed.GetValue(warmup)),
                report, cancellation));
    }

    private static Command EdgeCostsCommand(string[] args)
    {
        var rows = List("--rows", "What is measured", "hits,misses,network,invalidation,memory,zstd",
            text => Enum.TryParse<Cost>(text, ignoreCase: true, out var cost) && Enum.IsDefined(cost) ? cost : (Cost?)null);
        var rounds = Number("--rounds", "How often hits and misses are measured", 5);
        var seconds = Number("--seconds", "Length of each measurement in seconds", 2);
        var warmup = WarmupOption();
        var objects = Number("--objects", "The number of objects for the rows invalidation and memory", 1_000_000, least: 10_000);
        var files = new Option<string>("--nginx-files")
        {
            Description = "The folder for the copies of nginx, with 2 GB free. It is fastest in memory, where ours are too",
            DefaultValueFactory = _ => "/dev/shm",
        };
        const string Description = "Hits with an access log, misses, invalidations and memory of a warm edge, beside nginx";
        var command = new Command("edge-costs", Description) { rows, rounds, seconds, warmup, objects, files };
        return Run(command, args, (parsed, report, cancellation) => CostsRun.RunAsync(
            new CostsRun.Options(
                parsed.GetRequiredValue(rows), parsed.GetRequiredValue(rounds), parsed.GetRequiredValue(seconds),
                parsed.GetValue(warmup), parsed.GetRequiredValue(objects), parsed.GetRequiredValue(files)),
            report, cancellation));
    }

    private static Command NetworkCommand(string[] args)
    {
        var times = Number("--times", "The number of invalidations", 100);
        return Run(new Command("network", "Requests to the origin, killed edges and invalidations in a delivery network, compared with Varnish") { times }, args,
            (parsed, report, cancellation) => NetworkRun.RunAsync(parsed.GetRequiredValue(times), report, cancellation));
    }

    private static Command BroadcastMemberCommand()
    {
        var order = new Argument<string>("order");
        var command = new Command(BroadcastMember.Command) { order };
        command.Hidden = true;
        command.SetAction((parsed, cancellation) => BroadcastMember.RunAsync(parsed.GetRequiredValue(order), cancellation));
        return command;
    }

    /// <summary>Adds what all visible commands share: a report and a data folder.</summary>
    private static Command Run(Command command, string[] args, Func<ParseResult, Report, CancellationToken, Task> run)
    {
        var json = new Option<string?>("--json") { Description = "A JSON file to which every single measurement is written" };
        var data = new Option<string>("--data") { Description = "The folder for the servers' data; it must be on a disk", DefaultValueFactory = _ => "/var/tmp" };
        command.Options.Add(json);
        command.Options.Add(data);
        var cloud = new Option<bool>("--cloud") { Description = $"Measure in {CloudProfile.Description}; needs root" };
        var hasCloud = CloudProfile.Commands.Contains(command.Name);
        if (hasCloud)
            command.Options.Add(cloud);
        command.SetAction(async (parsed, cancellation) =>
        {
            if (hasCloud && parsed.GetValue(cloud) && !CloudProfile.IsOn)
                return await CloudProfile.RunAsync(args, parsed.GetRequiredValue(data), cancellation);
            using var report = new Report(args, parsed.GetRequiredValue(data), parsed.GetValue(json));
            await run(parsed, report, cancellation);
            return 0;
        });
        return command;
    }

    private static Command Hidden<TOrder, TResult>(string name, Func<TOrder, CancellationToken, Task<TResult>> run)
    {
        var order = new Argument<string>("order");
        var command = new Command(name) { order };
        command.Hidden = true;
        command.SetAction((parsed, cancellation) =>
            ChildProgram.ServeAsync<TOrder, TResult>(parsed.GetRequiredValue(order), o => run(o, cancellation)));
        return command;
    }

    private static Command AkkaNodeCommand()
    {
        var port = new Argument<int>("port");
        var seedPort = new Argument<int>("seed-port");
        var command = new Command(BareAkkaCluster.NodeCommand) { port, seedPort };
        command.Hidden = true;
        command.SetAction((parsed, cancellation) => BareAkkaCluster.RunNodeAsync(parsed.GetRequiredValue(port), parsed.GetRequiredValue(seedPort), cancellation));
        return command;
    }

    private static Command DeliveryReceiverCommand()
    {
        var system = new Argument<string>("system");
        var port = new Argument<int>("port");
        var command = new Command(DeliveryReceiver.Command) { system, port };
        command.Hidden = true;
        command.SetAction((parsed, cancellation) => DeliveryReceiver.RunAsync(parsed.GetRequiredValue(system), parsed.GetRequiredValue(port), cancellation));
        return command;
    }

    private static Option<int> Number(string name, string description, int value, int least = 1)
    {
        var option = new Option<int>(name) { Description = description, DefaultValueFactory = _ => value };
        option.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<int>() < least)
                result.AddError($"{name} must be at least {least}");
        });
        return option;
    }

    private static Option<int?> WarmupOption() => new("--warmup")
    {
        Description = "Seconds of load before a measurement that are not counted. "
            + $"Without it: until the rate is level, {Warmup.LeastSeconds} to {Warmup.MostSeconds} s",
        CustomParser = result =>
        {
            if (!int.TryParse(result.Tokens[0].Value, out var seconds) || seconds < 1)
                result.AddError("--warmup must be at least 1");
            return seconds;
        },
    };

    private static Option<IReadOnlyList<int>> Numbers(string name, string description, string value) =>
        List(name, description, value, text => int.TryParse(text, out var number) && number > 0 ? number : (int?)null);

    /// <summary>Names of systems; ours is always the first.</summary>
    private static Option<IReadOnlyList<string>> Names(string name, string description, string value) => new(name)
    {
        Description = description,
        DefaultValueFactory = _ => WithOurs(value),
        CustomParser = result => WithOurs(result.Tokens[0].Value),
    };

    private static string[] WithOurs(string names) => [Ours, .. names.Split(',').Where(n => n != Ours)];

    private static Option<IReadOnlyList<T>> List<T>(string name, string description, string value, Func<string, T?> parse) where T : struct => new(name)
    {
        Description = $"{description}. Separate several values with commas",
        DefaultValueFactory = _ => [.. value.Split(',').Select(text => parse(text)!.Value)],
        CustomParser = result =>
        {
            var items = result.Tokens[0].Value.Split(',').Select(text => (Text: text, Value: parse(text))).ToArray();
            foreach (var (text, item) in items)
            {
                if (item is null)
                    result.AddError($"{name}: '{text}' is not valid. An example: {value}");
            }

            return [.. items.Where(i => i.Value is not null).Select(i => i.Value!.Value)];
        },
    };
}
