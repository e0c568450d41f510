using Actors.Replication;
using Actors.Typed;

namespace Actors.Tests.ReplicationTests;

public sealed class QueueScanTests : IDisposable
{
    private const int Operations = 3_000;

    private readonly TombstoneStore _store = new();
    private readonly StateSpace _space;

    public QueueScanTests() => _space = new StateSpace(_store, Entries.Keys.State(0));

    [Fact]
    public void A_token_costs_the_same_after_thousands_have_expired()
    {
        var tokens = new Tokens(_space);

        ShouldStayFlat(time =>
        {
            tokens.Expire(time - 100);
            tokens.Store(Cells.BytesOf(time), [], new Applied(Outcome.Ok, default, time, ""), time, time);
        });

        Assert.Equal(101, tokens.Count);
    }

    [Fact]
    public void An_old_token_that_a_merge_brings_expires_although_its_time_was_scanned_before()
    {
        var tokens = new Tokens(_space);
        tokens.Store([1], [], new Applied(Outcome.Ok, default, 1, ""), 1, timestamp: 1_000);
        var record = Tokens.After(_space, [], 1_000).Single().Token.Record;
        tokens.Expire(900);

        tokens.Keep(new KeptToken(new byte[] { 2 }, record, Age: 500), timestamp: 1_000, index: 2);
        tokens.Expire(900);

        Assert.Null(tokens.Find([2], []));
        Assert.NotNull(tokens.Find([1], []));
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(100, false)]
    [InlineData(0, true)]
    public void A_queue_costs_the_same_after_thousands_of_items(int length, bool hasScatteredKeys) => ShouldStayFlat(number =>
    {
        _space.Put(Cells.BytesOf(hasScatteredKeys ? number * 7_919 % 10_007 : number), []);
        if (number > length)
            _space.Delete(_space.Scan([], null).First().Key);
    });

    [Fact]
    public void A_queue_stays_cheap_beside_scans_of_many_other_ranges() => ShouldStayFlat(number =>
    {
        _space.Put([1, .. Cells.BytesOf(number)], []);
        _space.Delete(_space.Scan([1], [2]).First().Key);
        Assert.Empty(_space.Scan([2, .. Cells.BytesOf(number)], [2, .. Cells.BytesOf(number), 1]));
    });

    [Fact]
    public void A_look_ahead_does_not_read_the_rows_again_that_it_has_taken_from_a_queue()
    {
        const int Ahead = 500;
        for (long number = 0; number < Ahead; number++)
            _space.Put(Cells.BytesOf(number), []);
        _store.Write(_space.TakeFlush(), sync: false);
        _space.Flushed();
        var overlay = _space.Overlay();

        for (var taken = 0; taken < Ahead; taken++)
            overlay.Delete(overlay.Scan([], null).First().Key);

        Assert.Empty(overlay.Scan([], null));
        Assert.InRange(_store.Steps, 0, 10 * Ahead);
    }

    public void Dispose() => _store.Dispose();

    private void ShouldStayFlat(Action<long> operation)
    {
        for (var number = 1; number <= Operations; number++)
        {
            operation(number);
            if (number % 20 != 0)
                continue;
            _store.Write(_space.TakeFlush(), sync: false);
            _space.Flushed();
        }

        Assert.InRange(_store.Steps, 0, 10 * Operations);
    }
}
