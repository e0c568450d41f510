using Actors.Hosting;
using Actors.Persistence;
using Actors.Replication.Operations;
using CsCheck;

namespace Actors.Tests.HostingTests;

public sealed class LeaseAgentTests
{
    [Fact]
    public Task Holders_that_use_any_node_never_overlap_and_their_tokens_grow() =>
        Gen.Select(Gen.Int[0, 1], Gen.Int[0, 2], Gen.Int[0, 4], Gen.Int[0, 1500]).Array[50].SampleAsync(async steps =>
        {
            var (group, time) = (new AppliedGroup(new LeaseMachine()), new SetTime());
            group.RaiseLevel(2);
            LeaseAgent[] agents = [new(time), new(time)];
            var held = new (long Token, long Until)[3];
            foreach (var (node, who, action, pause) in steps)
            {
                var (agent, length) = (agents[node], 1000 * (who + 1));
                time.Now += pause;
                if (action == 0)
                {
                    held[who].Until = 0;
                    await agent.ReleaseAsync(group, "job", held[who].Token);
                    continue;
                }

                var lease = action == 1
                    ? await agent.RenewAsync(group, "job", held[who].Token)
                    : await agent.AcquireAsync(group, "job", "", (uint)who, TimeSpan.FromMilliseconds(length));
                if (lease?.Record.Holder != (uint)who)
                    continue;
                held[who] = (lease.Record.Token, time.Now + length);
                Assert.Single(held, each => each.Until > time.Now || each.Token >= lease.Record.Token);
            }

            time.Now += (long)((await agents[0].ReadAsync(group, "job"))?.Left.TotalMilliseconds ?? 0) + 1;
            Assert.Equal("last", (await agents[0].AcquireAsync(group, "job", "last", 9, TimeSpan.FromSeconds(1))).Record.Owner);
        });

    [Fact]
    public async Task A_group_that_does_not_store_the_time_yet_gives_no_lease()
    {
        var (group, agent) = (new AppliedGroup(new LeaseMachine()), new LeaseAgent(new SetTime()));
        await Assert.ThrowsAsync<OperationFailedException>(() => agent.AcquireAsync(group, "job", "", 1, TimeSpan.FromHours(1)));
        Assert.Null(await agent.ReadAsync(group, "job"));
    }

    private sealed class SetTime : TimeProvider
    {
        public long Now { get; set; }

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => Now;
    }
}
