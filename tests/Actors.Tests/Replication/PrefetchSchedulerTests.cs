using Actors.Replication;
using Actors.Storage;
using Actors.Timing;
using static Actors.Testing.Entries;

namespace Actors.Tests.ReplicationTests;

public sealed class PrefetchSchedulerTests() : Akka.TestKit.Xunit2.TestKit(ActorsConfig.Default)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task An_answer_waits_for_the_forks_of_its_prefetch_and_not_for_what_that_reads_ahead()
    {
        using var store = new InMemoryStore();
        using var isAnswered = new ManualResetEventSlim();
        var rows = new StateSpace(store, Keys.State(0)).StoredRows(new ReadTimer(SystemClock.Instance));
        var scheduler = Sys.ActorOf(PrefetchScheduler.Props(new SyncTimes(), SystemClock.Instance));

        scheduler.Tell(new PrefetchOrder(Prefetch, rows, QueryReads.Scan, Deadline: TimeSpan.MaxValue, TestActor, "answer"), TestActor);

        await ExpectMsgAsync("fork", Limit);
        await ExpectMsgAsync("answer", Limit);
        isAnswered.Set();
        await ExpectMsgAsync("ahead", Limit);

        void Prefetch(IStateReader stored)
        {
            ((StoredRows)stored).Forks.Add(_ => TestActor.Tell("fork", TestActor));
            ((StoredRows)stored).Ahead.Add(next => ((StoredRows)next).Forks.Add(ReadSlowly));
        }

        void ReadSlowly(IStateReader stored) => TestActor.Tell(isAnswered.Wait(Limit) ? "ahead" : "too late", TestActor);
    }
}
