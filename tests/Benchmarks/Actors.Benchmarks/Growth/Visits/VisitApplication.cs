using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Serialization;
using Actors.Benchmarks.Journals;
using Actors.Hosting;
using Actors.Membership;
using Actors.Persistence.Projections;
using Actors.Replication;
using Akka.Actor;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Persistence.Sql;
using Akka.Persistence.Sql.Query;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace Actors.Benchmarks.Growth.Visits;

internal enum VisitStep
{
    Prepare,
    Visit,
    VisitOnBackup,
    QueryTag,

    /// <summary>For PostgreSQL, this and the next two are the query that a rebuild would run.</summary>
    RebuildTag,
    RebuildTagPerId,
    RebuildAllPerId,
    AwaitMembers,
}

internal sealed record StepResult(int Count = 0, double Seconds = 0, double P99Ms = 0)
{
    [JsonIgnore]
    public double PerSecond => Count / Seconds;
}

/// <summary>An application with many orders. Each line of its input names a <see cref="VisitStep"/>, and it prints the result.</summary>
internal sealed class VisitApplication(ActorSystem system, JournalOrder order, CancellationToken cancellation)
{
    public const string Command = "visit-application";
    public const int InFlight = 128;

    private const int QueriedEvents = 10_000;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan TransferLimit = TimeSpan.FromHours(1);
    private static readonly GroupId Group = new("persistence");

    private readonly Random _random = new(1);

    private bool IsReplicated => order.Provider is null;

    private int History => order.Entities * OrderEvent.PerId;

    private int QueriedOfTag => Math.Min(QueriedEvents, History / OrderEvent.Tags / 4);

    private Rebuilds Rebuilds => new(system.GetProjections(), cancellation);

    public static string BackupIn(string folder) => Path.Combine(folder, "journal.backup");

    public static async Task<bool> RunAsync(JournalOrder order, CancellationToken cancellation)
    {
        await JournalApplication.WithSystemAsync(order, ServeAsync, cancellation, Configure);
        return true;

        void Configure(AkkaConfigurationBuilder akka)
        {
            if (order.Provider is null)
                Rebuilds.Declare(akka, order);
            else
                TuneSql(akka, order);
        }

        async Task ServeAsync(ActorSystem system)
        {
            var application = new VisitApplication(system, order, cancellation);
            using var input = new StreamReader(Console.OpenStandardInput());
            while (await input.ReadLineAsync(cancellation) is { } step)
                Console.WriteLine(JsonSerializer.Serialize(await application.RunAsync(Enum.Parse<VisitStep>(step))));
        }
    }

    /// <summary>Tags are a column. With the default, a table, version 1.5.73 scans all tags for each event of a query.</summary>
    private static void TuneSql(AkkaConfigurationBuilder akka, JournalOrder order)
    {
        akka.AddHocon($$"""
            akka.persistence.journal.sql { replay-filter.mode = off, tag-write-mode = Csv }
            {{SqlReadJournal.Identifier}} { provider-name = "{{order.Provider}}", connection-string = "{{order.Connection}}" }
            {{SqlReadJournal.Identifier}} { write-plugin = akka.persistence.journal.sql, refresh-interval = 10 ms, tag-read-mode = Csv }
            """, HoconAddMode.Prepend).AddHocon(SqlPersistence.DefaultQueryConfiguration, HoconAddMode.Append);
    }

    private Task<StepResult> RunAsync(VisitStep step) => step switch
    {
        VisitStep.Prepare => PrepareAsync(),
        VisitStep.Visit => VisitAllAsync(primary: 1),
        VisitStep.VisitOnBackup => VisitAllAsync(primary: 2),
        VisitStep.RebuildTag when IsReplicated => Rebuilds.RunAsync(Rebuilds.TagInCommitOrder, QueriedOfTag),
        VisitStep.RebuildTagPerId when IsReplicated => Rebuilds.RunAsync(Rebuilds.TagPerId, History / OrderEvent.Tags * 9 / 10),
        VisitStep.RebuildAllPerId when IsReplicated => Rebuilds.RunAsync(Rebuilds.AllPerId, History),
        VisitStep.QueryTag or VisitStep.RebuildTag or VisitStep.RebuildTagPerId => QueryAsync(OrderEvent.TagOf(_random.Next())),
        VisitStep.RebuildAllPerId => QueryAsync(tag: null),
        _ => AwaitMembersAsync(),
    };

    /// <summary>Restores the replicated journal, or lets Akka.Persistence.Sql create its tables.</summary>
    private async Task<StepResult> PrepareAsync()
    {
        if (IsReplicated)
        {
            await Rebuilds.PauseAllAsync();
            await using var backup = File.OpenRead(BackupIn(order.Folder));
            await system.GetClusterAdmin().RestoreAsync(Group, backup, cancellation);
        }

        await JournalApplication.PersistAsync(JournalApplication.Start(system, "first"));
        return new StepResult();
    }

    private async Task<StepResult> VisitAllAsync(int primary)
    {
        if (IsReplicated)
            await JournalApplication.AwaitPrimaryAsync(system, order with { Primary = primary }, cancellation);
        await VisitAsync(_random.Next(order.Entities));     // the client finds the primary
        var times = new ConcurrentQueue<double>();
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(Enumerable.Range(0, InFlight).Select(async caller =>
        {
            // Each caller has its own ids, so that no two actors write to one.
            var random = new Random(_random.Next());
            while (clock.Elapsed.TotalSeconds < order.Seconds)
            {
                var start = Stopwatch.GetTimestamp();
                await VisitAsync((random.Next(order.Entities / InFlight) * InFlight) + caller);
                times.Enqueue(Stopwatch.GetElapsedTime(start).TotalMilliseconds);
            }
        }));
        return new StepResult(times.Count, clock.Elapsed.TotalSeconds, Statistics.Percentile(times, 99));
    }

    private async Task VisitAsync(int item)
    {
        var id = OrderEvent.IdOf(item);
        var next = new Tagged(OrderEvent.JsonOf(id, DateTime.UtcNow, Random.Shared), [OrderEvent.TagOf(item)]);
        if (!await system.ActorOf(Props.Create<Order>(id)).Ask<bool>(next, Limit))
            throw new BenchmarkException($"{id} has not recovered all its events");
    }

    /// <summary>Reads from a random offset in the first half of the history.</summary>
    private async Task<StepResult> QueryAsync(string? tag)
    {
        var journal = IsReplicated ? ReplicatedReadJournal.Identifier : SqlReadJournal.Identifier;
        var offset = Offset.Sequence(_random.NextInt64(History / 2));
        var events = tag is null
            ? PersistenceQuery.Get(system).ReadJournalFor<ICurrentAllEventsQuery>(journal).CurrentAllEvents(offset)
            : PersistenceQuery.Get(system).ReadJournalFor<ICurrentEventsByTagQuery>(journal).CurrentEventsByTag(tag, offset);
        var wanted = tag is null ? QueriedOfTag * OrderEvent.Tags : QueriedOfTag;
        var clock = Stopwatch.StartNew();
        var count = await events.Take(wanted).RunAggregate(0, (sum, _) => sum + 1, system.Materializer()).WaitAsync(Limit, cancellation);
        return count == wanted
            ? new StepResult(count, clock.Elapsed.TotalSeconds)
            : throw new BenchmarkException($"a query has read {count} of {wanted} events");
    }

    private async Task<StepResult> AwaitMembersAsync()
    {
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < TransferLimit; await Task.Delay(200, cancellation))
        {
            var replicas = await system.GetReplication().StatusAsync(Group, TimeSpan.FromSeconds(1));
            if (replicas.Count(replica => replica.Members.Count == 3 && replica.Role is ReplicaRole.Primary or ReplicaRole.Backup) == 3)
                return new StepResult();
        }

        throw new BenchmarkException($"the journal does not have three members after {TransferLimit.TotalMinutes} minutes");
    }

    /// <summary>Persists one event, answers whether it had recovered a whole history, and stops.</summary>
    private sealed class Order(string id) : UntypedPersistentActor
    {
        private long _recovered;

        public override string PersistenceId => id;

        protected override void OnRecover(object message) => _recovered += (message is byte[]) ? 1 : 0;

        protected override void OnCommand(object message) => Persist(message, _ =>
        {
            Sender.Tell(_recovered > 0 && _recovered == LastSequenceNr - 1);
            Context.Stop(Self);
        });
    }
}
