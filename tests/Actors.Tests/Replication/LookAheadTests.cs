using Actors.Membership;
using Actors.Replication;
using Actors.Storage;
using Actors.Typed;
using static Actors.Testing.Entries;

namespace Actors.Tests.ReplicationTests;

public sealed class LookAheadTests
{
    [Fact]
    public void A_command_does_not_see_an_entry_that_another_leader_has_replaced()
    {
        using var store = new InMemoryStore();
        var log = new ReplicatedLog(store, Keys, 1 << 20, 1 << 20);
        var real = new Applier(new Sum(), new StateSpace(store, Keys.State(0)), eventsKept: 1);
        var ahead = new LookAhead(real, log, () => new Sum(), null, new HandClock());
        var terms = new GroupTerms(GroupLevel.Newest, Limits, 1) { OnceFrom = 1 };
        var register = new EntryDraft(EntryKind.Register, default, 0, 0, default, default);
        log.Append(new Epoch(1), 0, register with { Kind = EntryKind.Terms, Payload = terms.Encode() });
        log.Append(new Epoch(1), 0, register);
        ahead.Append(new Epoch(1), 0, Add(100));

        log.Shorten(2);
        log.Append(new Epoch(2), 0, register);
        ahead.Append(new Epoch(3), 0, Add(7) with { Sequence = 2 });

        var results = Enumerable.Range(1, 4).Select(index => real.Apply(log.Read(index))).ToList();
        Assert.Equal(7, JsonCodec.Default.Decode<long>(results[^1].Payload.Span));
    }

    private static EntryDraft Add(int amount) => Draft($"{(char)TypedRequest.Command}{amount}");

    private sealed class Sum : StateMachine<long, long>
    {
        protected override bool RunsOnce => true;

        protected override long Apply(long command) => Counter("sum").Add(command);
    }
}
