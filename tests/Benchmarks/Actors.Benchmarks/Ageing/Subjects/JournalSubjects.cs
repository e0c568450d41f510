using Actors.Backups;
using Actors.Hosting;
using Actors.Hosting.Projections;
using Actors.Persistence.Failover;
using Actors.Persistence.Projections;
using Actors.Replication;
using Akka.Actor;
using Akka.Hosting;
using Akka.Persistence.Query;
using Akka.Streams;

namespace Actors.Benchmarks.Ageing;

/// <summary>A subject in the journal. Each operation of a burst has its own persistent actor.</summary>
internal abstract class JournalSubject : Subject
{
    protected static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private IActorRef[] _writers = [];

    public override BackupSelection? Saved => new(BackupScope.Journal, "persistence");

    protected override int Weight => 2;

    protected int Writers => _writers.Length;

    public override void AddTo(AkkaConfigurationBuilder akka) => akka.WithJournalPart(Shortened);

    protected override Task PrepareAsync()
    {
        _writers = [.. Enumerable.Range(0, Live / 10).Select(id => System.ActorOf(Props.Create<AgedActor>($"writer-{id}")))];
        return Task.WhenAll(_writers.Select(writer => writer.Ask(new Identify(0), Limit)));
    }

    protected Task AskAsync(long number, object command) => _writers[number % Writers].Ask<long>(command, Limit);
}

/// <summary>Each operation writes a tagged event, and deletes an old one. Once in a turnover, a query reads the whole tag.</summary>
internal sealed class TaggedEventSubject : JournalSubject
{
    private IMaterializer Materializer => field ??= System.Materializer();

    protected override async Task OperateAsync(long number)
    {
        await AskAsync(number, new AgedActor.Write(Payload, Part, Kept: Live / Writers));
        if (number % Live != 0)
            return;
        var queries = PersistenceQuery.Get(System).ReadJournalFor<ReplicatedReadJournal>(ReplicatedReadJournal.Identifier);
        var found = await queries.CurrentEventsByTag(Part, Offset.NoOffset()).RunAggregate(0, (count, _) => count + 1, Materializer);
        Require(number < 2 * Live || Math.Abs(found - Live) <= Writers, $"a tag has {found} events in place of {Live}");
    }
}

/// <summary>Each operation writes and deletes an event, saves a snapshot, and deletes all but the last ten.</summary>
internal sealed class SnapshotSubject : JournalSubject
{
    protected override int Weight => 5;

    protected override Task OperateAsync(long number) => AskAsync(number, new AgedActor.Snapshot(Payload, Kept: Live / Writers));
}

/// <summary>Each event is deleted at once, and a projection reads it one retention later.</summary>
internal sealed class KeptEventSubject : JournalSubject
{
    public override bool ExpiresByTime => true;

    public override void AddTo(AkkaConfigurationBuilder akka)
    {
        base.AddTo(akka);
        LateProjection.Delay = Retention;
        akka.WithProjectionPart<LateProjection>(Part, Source.Tag(Part), new() { BatchSize = Live / 2 });
    }

    public override async Task FinishAsync()
    {
        await Task.WhenAll(Enumerable.Range(0, Writers).Select(id => System.WaitForProjectionAsync(Part, $"writer-{id}", Limit)));
        Require(await SliceAsync() is { HasMissedEvents: false }, "the projection has missed deleted events");
    }

    // Only a running projection gets deleted events.
    protected override async Task PrepareAsync()
    {
        await base.PrepareAsync();
        await AskAsync(0, new AgedActor.Write(Payload, Part, Kept: 1));
        await System.WaitForProjectionAsync(Part, "writer-0", Limit);
    }

    protected override Task OperateAsync(long number) => AskAsync(number, new AgedActor.Write(Payload, Part, Kept: 0));

    private async Task<SliceStatus> SliceAsync() => (await System.GetProjections().ListAsync()).Single().Slices.Single();

    private sealed class LateProjection : AtLeastOnceProjection
    {
        public static TimeSpan Delay { get; set; }

        protected override Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation)
        {
            var left = new DateTime(envelope.Timestamp, DateTimeKind.Utc) + Delay - DateTime.UtcNow;
            return left > TimeSpan.Zero ? Task.Delay(left, cancellation) : Task.CompletedTask;
        }
    }
}

/// <summary>Each operation enrols a member and reads the roster, and the oldest member resigns. No process stands behind them.</summary>
internal sealed class RosterSubject : JournalSubject
{
    public override BackupSelection? Saved => null;

    protected override int Weight => 10;

    protected override Task PrepareAsync() => Task.CompletedTask;

    protected override async Task OperateAsync(long number)
    {
        var journal = Replication.Group(HostParts.Of(System).Journals.DefaultJournal);
        var run = RunOf(number);
        var terms = new Terms(1, AdaptiveTimeout.LongestLease, Retention, []);
        (await journal.TrySubmitAsync(new RosterCommand(RosterAction.Announce, run, run) { Terms = terms }.ToCommand())).EnsureSuccess();
        var read = await journal.TryQueryAsync(new RosterQuery(RosterQuery.KeyOf(run), 0, 0, default).ToArray(), ReadMode.Barrier);
        var roster = Roster.Read(RosterAnswer.Read(read.EnsureSuccess().Payload)!.Roster);
        Require(roster.RowOf(run).IsEnrolled, $"{run} is not in the roster");
        if (number < Live)
            return;
        var oldest = RunOf(number - Live);
        (await journal.TrySubmitAsync(new RosterCommand(RosterAction.Resign, oldest, oldest).ToCommand())).EnsureSuccess();
    }

    // A member of the same actor system would have to name all others.
    private static string RunOf(long number) => $"system-{number:d9}@127.0.0.1:1#1";
}
