using System.Diagnostics;
using Actors.Hosting;
using Actors.Hosting.Projections;
using Actors.Persistence.Projections;
using Actors.Typed;
using Akka.Actor;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Persistence.Sql.Query;
using Akka.Streams;

namespace Actors.Benchmarks.Journals;

/// <param name="WholeP99Ms">From the moment at which the event was sent to its actor. The others count from its confirmation.</param>
internal sealed record Delays(double MedianMs, double P99Ms, double WholeP99Ms);

internal sealed record ProjectionResult(Delays? Read, Delays? Applied, IReadOnlyList<double> Rebuilds);

/// <summary>Persists tagged events, and notes when each one is read and applied. The processes share one clock.</summary>
internal static class ProjectionApplication
{
    public const string Command = "projection-application";
    public const int Rate = 1_000;

    private const string Name = "totals";
    private const int Writers = 100;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    // By the number of the event.
    private static (long Sent, long Confirmed, long Read, long Applied)[] Times = [];

    public static async Task<ProjectionResult> RunAsync(JournalOrder order, CancellationToken cancellation)
    {
        Times = new (long, long, long, long)[order.Backlog > 0 ? order.Backlog : Rate * (order.Warmup + order.Seconds)];
        ProjectionResult result = null!;
        await JournalApplication.WithSystemAsync(order, async system =>
        {
            var writers = Enumerable.Range(0, Writers).Select(id => system.ActorOf(Props.Create<Writer>($"order-{id}"))).ToList();
            await writers[0].Ask("ready?", Limit);       // creates the tables
            await StartReaderAsync(system, order);
            result = await (order.Backlog > 0 ? RebuildAsync(system, writers) : FollowAsync(writers, order));
        }, cancellation, Configure);
        return result;

        void Configure(AkkaConfigurationBuilder akka)
        {
            const string Query = "akka.persistence.query.journal.sql";
            var polling = order.PollMs is { } ms ? $"refresh-interval = {ms} ms, journal-sequence-retrieval.query-delay = {ms} ms" : "";
            if (order.Provider is null)
            {
                akka.WithProjectionPart<Totals>(Name, Source.Tag(Name));
                return;
            }

            akka.AddHocon($$"""
                {{Query}} { provider-name = "{{order.Provider}}", connection-string = "{{order.Connection}}" }
                {{Query}} { write-plugin = akka.persistence.journal.sql, {{polling}} }
                """, HoconAddMode.Prepend).AddHocon(Akka.Persistence.Sql.SqlPersistence.DefaultQueryConfiguration, HoconAddMode.Append);
        }
    }

    private static Task StartReaderAsync(ActorSystem system, JournalOrder order)
    {
        if (order.Provider is null)
        {
            return UntilAsync("the projection does not run on three copies", async () =>
                (await system.GetReplication().StatusAsync(Limit)).All(replica => replica.Members.Count == 3)
                && await system.GetProjections().ListAsync() is [{ Slices: [{ State: ProjectionState.Running }] }]);
        }

        _ = PersistenceQuery.Get(system).ReadJournalFor<SqlReadJournal>(SqlReadJournal.Identifier).EventsByTag(Name, Offset.NoOffset())
            .RunForeach(envelope => Times[NumberOf(envelope)].Read = Stopwatch.GetTimestamp(), system.Materializer());
        return Task.CompletedTask;
    }

    private static async Task<ProjectionResult> FollowAsync(List<IActorRef> writers, JournalOrder order)
    {
        await Task.Factory.StartNew(Send, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await AllArrivedAsync();
        var counted = Times[(Rate * order.Warmup)..];
        return new ProjectionResult(DelaysOf(time => time.Read), order.Provider is null ? DelaysOf(time => time.Applied) : null, []);

        void Send()
        {
            for (var (number, clock) = (0, Stopwatch.StartNew()); number < Times.Length; number++)
            {
                while (clock.Elapsed.TotalSeconds * Rate < number)
                    Thread.Sleep(1);
                Times[number].Sent = Stopwatch.GetTimestamp();
                writers[number % Writers].Tell(number, ActorRefs.Nobody);
            }
        }

        Delays DelaysOf(Func<(long Sent, long Confirmed, long Read, long Applied), long> end)
        {
            var delays = Array.ConvertAll(counted, time => Stopwatch.GetElapsedTime(time.Confirmed, end(time)).TotalMilliseconds);
            var whole = counted.Select(time => Stopwatch.GetElapsedTime(time.Sent, end(time)).TotalMilliseconds);
            return new Delays(Statistics.Median(delays), Statistics.Percentile(delays, 99), Statistics.Percentile(whole, 99));
        }
    }

    /// <summary>Each event is written by itself, so that the events of the ids are mixed as in an application.</summary>
    private static async Task<ProjectionResult> RebuildAsync(ActorSystem system, List<IActorRef> writers)
    {
        await Task.WhenAll(writers.Select(async (writer, first) =>
        {
            for (var number = first; number < Times.Length; number += Writers)
                await writer.Ask(number, Limit);
        }));
        await AllArrivedAsync();
        var rates = new List<double>();
        while (rates.Count < 3)
        {
            Times = Array.ConvertAll(Times, time => time with { Read = 0 });
            await system.GetProjections().RebuildAsync(Name);
            await AllArrivedAsync();
            var elapsed = Stopwatch.GetElapsedTime(Times.Min(time => time.Read), Times.Max(time => time.Applied));
            rates.Add(Times.Length / elapsed.TotalSeconds);
        }

        return new ProjectionResult(null, null, rates);
    }

    private static Task AllArrivedAsync() => UntilAsync(
        "some events were not read", () => Task.FromResult(Array.TrueForAll(Times, time => time is { Read: > 0, Confirmed: > 0 })));

    private static async Task UntilAsync(string otherwise, Func<Task<bool>> holds)
    {
        for (var clock = Stopwatch.StartNew(); !await holds(); await Task.Delay(250))
        {
            if (clock.Elapsed > Limit)
                throw new BenchmarkException(otherwise);
        }
    }

    private static int NumberOf(EventEnvelope envelope) => BitConverter.ToInt32((byte[])envelope.Event);

    private sealed record Add(int Number, long ReadAt);

    private sealed class Totals : StateMachine<Add, long>, IProjection<Add>
    {
        private StateDictionary<int, long> Sums => field ??= Dictionary<int, long>("sums");

        public Add CommandOf(EventEnvelope envelope) => new(NumberOf(envelope), Stopwatch.GetTimestamp());

        [TrustedCode]       // each replica notes its own times, which are no part of the state
        protected override long Apply(Add command)
        {
            (Times[command.Number].Applied, Times[command.Number].Read) = (Stopwatch.GetTimestamp(), command.ReadAt);
            return Sums[command.Number % Writers] = Sums.GetValueOrDefault(command.Number % Writers) + command.Number;
        }
    }

    /// <summary>Persists an event for each number, and then answers.</summary>
    private sealed class Writer : ReceivePersistentActor
    {
        public Writer(string id)
        {
            PersistenceId = id;
            Command<string>(question => Sender.Tell(question));
            Command<int>(number =>
            {
                var payload = new byte[100];
                BitConverter.TryWriteBytes(payload, number);
                Persist(new Tagged(payload, [Name]), _ => Sender.Tell(Times[number].Confirmed = Stopwatch.GetTimestamp()));
            });
        }

        public override string PersistenceId { get; }
    }
}
