using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace Actors.Benchmarks.Growth;

/// <summary>Persistence ids with 10 events of 100 bytes. Ten ids share a tag.</summary>
internal sealed class GrowingJournal(ActorSystem system, int ids) : IGrowingData
{
    public const int Events = 10;

    private const int IdsOfTag = 10;
    private const int InFlight = 32;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly ReplicatedReadJournal _queries =
        PersistenceQuery.Get(system).ReadJournalFor<ReplicatedReadJournal>(ReplicatedReadJournal.Identifier);
    private readonly IMaterializer _materializer = system.Materializer();

    public IEnumerable<(string Name, int InFlight, Func<int, Task<int>> Run)> Operations =>
    [
        ("recovery", InFlight, async item => One(await AskAsync(Id(item), new Write(0, "")), Events)),
        ("events of an id", InFlight, ReadIdAsync),
        ("100 events of a tag", InFlight, ReadTagAsync),
        ("all ids, for each", 1, async _ => ids * One(await CountAsync(_queries.CurrentPersistenceIds()), ids)),
    ];

    public Task ReachAsync() => AskAsync(Id(0), new Write(0, ""));

    public Task WriteAsync(int item) => AskAsync(Id(item), new Write(Events, Tag(item)));

    private static string Id(int item) => $"cart-{(ulong)item * 0x9E3779B97F4A7C15:x16}";

    private static int One(int found, int expected) =>
        found == expected ? 1 : throw new BenchmarkException($"{found} of {expected} were read");

    private string Tag(int item) => $"tag-{item % (ids / IdsOfTag)}";

    private async Task<int> ReadIdAsync(int item) =>
        One(await CountAsync(_queries.CurrentEventsByPersistenceId(Id(item), 0, long.MaxValue)), Events);

    private async Task<int> ReadTagAsync(int item) =>
        One(await CountAsync(_queries.CurrentEventsByTag(Tag(item), Offset.NoOffset())), IdsOfTag * Events);

    private Task<int> AskAsync(string id, Write write) => system.ActorOf(Props.Create(() => new Cart(id))).Ask<int>(write, Limit);

    private Task<int> CountAsync<T>(Source<T, Akka.NotUsed> source) => source.RunAggregate(0, (count, _) => count + 1, _materializer);

    private sealed record Write(int Events, string Tag);

    /// <summary>Answers one command with the number of its events, and stops.</summary>
    private sealed class Cart : ReceivePersistentActor
    {
        private int _events;

        public Cart(string id)
        {
            PersistenceId = id;
            Recover<byte[]>(_ => _events++);
            Command<Write>(write =>
            {
                PersistAll(Enumerable.Repeat(new Tagged(new byte[100], [write.Tag]), write.Events), _ => _events++);
                DeferAsync(write, _ =>
                {
                    Sender.Tell(_events);
                    Context.Stop(Self);
                });
            });
        }

        public override string PersistenceId { get; }
    }
}
