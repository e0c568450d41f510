using System.Diagnostics;
using Actors.Hosting;
using Actors.Membership;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Sql;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors.Benchmarks.Journals;

/// <summary>The settings of a process in the benchmark of journals.</summary>
/// <param name="Node">Node 1 runs the actors. Nodes 2 and 3 only hold replicas.</param>
/// <param name="Provider">The database of Akka.Persistence.Sql; null for the replicated journal.</param>
internal sealed record JournalOrder(int Seconds, int Warmup, int Entities, string Folder = "", int Node = 1, int Primary = 1, string? Provider = null, string? Connection = null)
{
    public IReadOnlyList<int> Ports { get; init; } = [];

    /// <summary>The hidden command of the application.</summary>
    public string Command { get; init; } = JournalApplication.Command;

    /// <summary>The number of events on which a projection catches up; 0 to measure its latency.</summary>
    public int Backlog { get; init; }

    /// <summary>The pause between two polls of Akka.Persistence.Sql; null for its default.</summary>
    public int? PollMs { get; init; }

    /// <summary>The setting <c>actors.memory</c>, and PostgreSQL's buffers; null for the usual size.</summary>
    public int? MemoryMiB { get; init; }
}

internal sealed record JournalResult(IReadOnlyList<double> EventsPerSecond, double RecoveryMs, double StartSeconds)
{
    /// <summary>Of 1,000 actors that tag each event, and delete their events after each snapshot.</summary>
    public double TidyEventsPerSecond { get; init; }

    /// <summary>The time for recovering one event that was written among those of 1,000 actors.</summary>
    public double MixedRecoveryMicroseconds { get; init; }

    /// <summary>The processor time of the whole machine for one event of 1,000 actors.</summary>
    public double CpuMicroseconds { get; init; }
}

/// <summary>An application with persistent actors, which measures its journal.</summary>
internal static class JournalApplication
{
    public const string Command = "journal-application";
    public const int History = 10_000;
    public static readonly int[] Writers = [1, 100, 1_000];

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    public static async Task<JournalResult> RunAsync(JournalOrder order, CancellationToken cancellation)
    {
        var (rates, recoveries) = (new List<double>(), new List<double>());
        var (tidy, mixed, busyCores) = (0.0, 0.0, 0.0);
        await WithSystemAsync(order, async system =>
        {
            await RateAsync(system, "warm", 100, order.Warmup, isTidy: true);
            foreach (var writers in Writers)
            {
                var (start, cpu) = (Stopwatch.GetTimestamp(), ProcessCpu.MachineSeconds());
                rates.Add(await RateAsync(system, $"of-{writers}", writers, order.Seconds));
                busyCores = (ProcessCpu.MachineSeconds() - cpu) / Stopwatch.GetElapsedTime(start).TotalSeconds;
            }

            tidy = await RateAsync(system, "tidy", Writers[^1], order.Seconds, isTidy: true);
            await Start(system, "old").Ask<long>(new Fill(History), Limit);
            while (recoveries.Count < 9)
                recoveries.Add(await RecoveryMsAsync(system, "old"));
            mixed = await MixedRecoveryAsync(system);
            Report.Progress($"{string.Join(", ", rates.Select(rate => $"{rate:f0}"))} events/s, recovery in {Statistics.Median(recoveries):f0} ms; creating {order.Entities} entities");
            var region = await RegionAsync(system, () => { });
            await Parallel.ForAsync(0, order.Entities, new ParallelOptions { MaxDegreeOfParallelism = 200 }, async (id, _) => await region.Ask<long>(new ShardingEnvelope($"{id}", new Fill(1)), Limit, cancellation));
        }, cancellation);

        var clock = new Stopwatch();
        await WithSystemAsync(order, async system =>
        {
            await RecoveryMsAsync(system, "old");       // the plugins have started
            var (awake, left) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), order.Entities);
            Report.Progress("starting the remembered entities");
            clock.Start();
            await RegionAsync(system, () => _ = Interlocked.Decrement(ref left) == 0 && awake.TrySetResult());
            await awake.Task.WaitAsync(Limit, cancellation);
            clock.Stop();
        }, cancellation);
        return new JournalResult(rates, Statistics.Median(recoveries), clock.Elapsed.TotalSeconds)
        {
            TidyEventsPerSecond = tidy,
            MixedRecoveryMicroseconds = mixed,
            CpuMicroseconds = 1e6 * busyCores / rates[^1],
        };
    }

    public static Task PersistAsync(IActorRef writer) => writer.Ask<long>(new Fill(1), Limit);

    public static async Task<double> RateAsync(ActorSystem system, string name, int count, int seconds, bool isTidy = false)
    {
        var actors = Enumerable.Range(0, count).Select(i => Start(system, $"{name}-{i}")).ToList();
        await Task.WhenAll(actors.Select(actor => actor.Ask<long>(new Fill(0), Limit)));
        var start = Stopwatch.GetTimestamp();
        var end = start + (seconds * Stopwatch.Frequency);
        var events = await Task.WhenAll(actors.Select((actor, i) => actor.Ask<long>(new WriteUntil(end, isTidy ? i : null), Limit)));
        var elapsed = Stopwatch.GetElapsedTime(start);
        actors.ForEach(system.Stop);
        return events.Sum() / elapsed.TotalSeconds;
    }

    /// <summary>Each journal gets the same events. Then a fifth of the actors recover, one after the other.</summary>
    private static async Task<double> MixedRecoveryAsync(ActorSystem system)
    {
        const int Events = 100;
        var actors = Enumerable.Range(0, Writers[^1]).Select(i => Start(system, $"mixed-{i}")).ToList();
        for (var i = 0; i < Events; i++)
            await Task.WhenAll(actors.Select(PersistAsync));
        actors.ForEach(system.Stop);
        var times = new List<double>();
        for (var i = 0; i < actors.Count; i += 5)
            times.Add(await RecoveryMsAsync(system, $"mixed-{i}", Events));
        return Statistics.Median(times) * 1_000 / Events;
    }

    private static async Task<double> RecoveryMsAsync(ActorSystem system, string id, int history = History)
    {
        var clock = Stopwatch.StartNew();
        var events = await Start(system, id).Ask<long>(new Fill(0), Limit);
        return events == history
            ? clock.Elapsed.TotalMilliseconds
            : throw new BenchmarkException($"{events} of {history} events were recovered");
    }

    public static IActorRef Start(ActorSystem system, string id) => system.ActorOf(Props.Create(() => new Writer(id, null)));

    private static Task<IActorRef> RegionAsync(ActorSystem system, Action recovered) => ClusterSharding.Get(system).StartAsync(
        "entities", id => Props.Create<Writer>($"entity-{id}", recovered), ClusterShardingSettings.Create(system), HashCodeMessageExtractor.Create(30, _ => null));

    public static async Task WithSystemAsync(
        JournalOrder order, Func<ActorSystem, Task> measure, CancellationToken cancellation, Action<AkkaConfigurationBuilder>? more = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkka("bench", akka =>
        {
            Configure(akka, order);
            more?.Invoke(akka);
        });
        using var host = builder.Build();
        await host.StartAsync(cancellation);
        if (order.Node > 1)
            await Task.Delay(Timeout.Infinite, cancellation);
        var system = host.Services.GetRequiredService<ActorSystem>();
        var cluster = Akka.Cluster.Cluster.Get(system);
        await cluster.JoinAsync(cluster.SelfAddress, cancellation);
        if (order.Provider is null)
            await AwaitPrimaryAsync(system, order, cancellation);
        await measure(system);
        await system.Terminate();
    }

    /// <summary>Waits until the journal has three members, and the primary that the order names.</summary>
    public static Task AwaitPrimaryAsync(ActorSystem system, JournalOrder order, CancellationToken cancellation) => Systems.Wait.ForAsync(
        "the journal: no three members", [], async () => await IsWholeAsync(system, order) ? system : null, cancellation);

    private static async Task<bool> IsWholeAsync(ActorSystem system, JournalOrder order)
    {
        var (replication, group) = (system.GetReplication(), new GroupId("persistence"));
        return (await replication.StatusAsync(group, TimeSpan.FromSeconds(1))).Count(status => status.Members.Count == 3) == 3
            && await replication.TransferAsync(group, new NodeId($"n{order.Primary}"), TimeSpan.FromSeconds(3)) == "";
    }

    private static void Configure(AkkaConfigurationBuilder akka, JournalOrder order)
    {
        const string Common = """
            akka { loglevel = OFF, stdout-loglevel = OFF, coordinated-shutdown.run-by-actor-system-terminate = off }
            akka.cluster.sharding { remember-entities = on, remember-entities-store = eventsourced, state-store-mode = ddata }
            """;
        akka.WithRemoting("127.0.0.1", order.Ports[order.Node - 1]).WithClustering().AddHocon(Common, HoconAddMode.Prepend);
        if (order.Provider is null)
        {
            var options = new ReplicationOptions { Cluster = "bench", Node = $"n{order.Node}", DataDirectory = Path.Combine(order.Folder, $"n{order.Node}") };
            options.Memory = (long?)order.MemoryMiB << 20 ?? options.Memory;
            foreach (var (index, port) in order.Ports.Index())
                options.Nodes[$"n{index + 1}"] = $"127.0.0.1:{port}";
            akka.WithNodePart(options).WithJournalPart(group => group with { MinInView = 3 });     // no event counts with fewer copies
            return;
        }

        UseSql(akka, order.Provider, order.Connection);
    }

    public static void UseSql(AkkaConfigurationBuilder akka, string provider, string? connection)
    {
        foreach (var plugin in (string[])["akka.persistence.journal", "akka.persistence.snapshot-store"])
        {
            var settings = $$"""{ provider-name = "{{provider}}", connection-string = "{{connection}}" }""";
            akka.AddHocon($"{plugin}.plugin = {plugin}.sql, {plugin}.sql {settings}", HoconAddMode.Prepend);
        }

        if (provider.StartsWith("SQLite", StringComparison.Ordinal))
            akka.AddHocon("akka.persistence.journal.sql.parallelism = 1", HoconAddMode.Prepend);       // further writers would only wait for SQLite's lock
        akka.AddHocon(SqlPersistence.DefaultConfiguration, HoconAddMode.Append);
    }

    /// <summary>Persists so many events at once.</summary>
    private sealed record Fill(int Events);

    /// <summary>Persists one event after the other, until this timestamp.</summary>
    /// <param name="Tidy">Chooses one of ten tags, and the events after which snapshots follow. Null for neither.</param>
    private sealed record WriteUntil(long End, int? Tidy);

    /// <summary>Answers each command with the number of its events.</summary>
    private sealed class Writer : ReceivePersistentActor
    {
        private static readonly byte[] Event = System.Security.Cryptography.RandomNumberGenerator.GetBytes(100);

        private static readonly Tagged[] TaggedEvents = [.. Enumerable.Range(0, 10).Select(tag => new Tagged(Event, [$"tag-{tag}"]))];

        private long _events;

        public Writer(string id, Action? recovered)
        {
            PersistenceId = id;
            Recover<byte[]>(Count);
            Recover<RecoveryCompleted>(_ => recovered?.Invoke());
            Command<Fill>(fill =>
            {
                foreach (var events in Enumerable.Repeat(Event, fill.Events).Chunk(100))
                    PersistAll(events, Count);
                DeferAsync(fill, _ => Sender.Tell(_events));
            });
            Command<WriteUntil>(Write);
            Command<SaveSnapshotSuccess>(saved => DeleteMessages(saved.Metadata.SequenceNr));
            Command<DeleteMessagesSuccess>(_ => { });
        }

        public override string PersistenceId { get; }

        private void Count(byte[] stored) => _events++;

        private void Write(WriteUntil command) => Persist<object>(command.Tidy is { } own ? TaggedEvents[own % 10] : Event, _ =>
        {
            if ((++_events + command.Tidy) % 100 == 0)
                SaveSnapshot(Event);
            if (Stopwatch.GetTimestamp() < command.End)
                Self.Forward(command);
            else
                Sender.Tell(_events);
        });
    }
}
