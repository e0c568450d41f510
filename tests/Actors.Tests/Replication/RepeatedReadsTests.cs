using Actors.Membership;
using Actors.Replication;

namespace Actors.Tests.ReplicationTests;

public sealed class RepeatedReadsTests
{
    private static readonly TimeSpan Query = TimeSpan.FromMilliseconds(50);

    [Fact]
    public void A_replica_that_is_always_busy_drops_most_copies_but_answers_a_lost_read()
    {
        var reads = new RepeatedReads();
        reads.Filter(Reads(3), TimeSpan.Zero);

        var passed = new List<long>();
        for (var now = Query; now <= 20 * Query; now += Query)
        {
            reads.Queried(now - Query, now);
            passed.AddRange(reads.Filter(Reads(1, 2), now)?.Items.Select(read => read.Sequence) ?? []);
        }

        Assert.Equal([1, 1, 1, 1], passed);
    }

    private static Requests Reads(params long[] numbers) =>
        new(new GroupId("g"), "client", 1, default, 0, [.. numbers.Select(n => new Request(RequestKind.Read, n, default, default))]);
}
