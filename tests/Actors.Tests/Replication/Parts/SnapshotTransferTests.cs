using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Replication.StateTransfer;
using Actors.Storage;

namespace Actors.Tests.ReplicationTests;

public sealed class SnapshotTransferTests : ReplicaPartTest
{
    private const int EnoughRounds = 100;

    private readonly ReplicaParts _source;
    private readonly ReplicaParts _target;

    public SnapshotTransferTests()
    {
        Settings = Settings with { TransferChunkBytes = 4 << 10, TransferBytesPerSecond = long.MaxValue };
        _source = Start("n1");
        _target = Start("n2");
        Fill(_source, 'x');
    }

    [Fact]
    public void A_catch_up_replaces_the_state_and_the_log()
    {
        OfferCatchUp();
        Exchange(EnoughRounds);

        var restarted = Restart(_target);
        Assert.Equal(_source.Store.Log.Last, restarted.Store.Log.Base.Position);
        Assert.Equal(RowsOf(_source, 0), RowsOf(restarted, 1));
        Assert.Empty(RowsOf(restarted, 0));
    }

    [Fact]
    public void A_replacement_keeps_the_log_and_survives_a_change_of_leader()
    {
        Fill(_target, 'x');
        OrderReplacement();
        var later = _target.Put("later", "1");
        _source.Transfer.Senders.StopCatchUps();
        _target.Transfer.StopCatchUp();
        Exchange(EnoughRounds);

        var restarted = Restart(_target);
        Assert.Equal((LogPosition.Zero, later.Position), (restarted.Store.Log.Base.Position, restarted.Store.Log.Last));
        Assert.Equal(1, restarted.Store.Log.Base.Generation);
        Assert.Equal(RowsOf(_source, 0), RowsOf(restarted, 1));
    }

    [Fact]
    public void A_replacement_from_another_log_is_abandoned()
    {
        Fill(_target, 'y');
        OrderReplacement();
        Exchange(EnoughRounds);

        Assert.False(_target.Transfer.IsFetching);
        Assert.Equal(0, Restart(_target).Store.Log.Base.Generation);
        Assert.Empty(RowsOf(_target, 1));
    }

    [Fact]
    public void A_catch_up_never_drops_entries_that_have_arrived_after_its_position()
    {
        OfferCatchUp();
        var later = _source.Put("later", "1");
        DeliverLog();

        Exchange(EnoughRounds);

        Assert.Equal(later.Position, Restart(_target).Store.Log.Last);
    }

    [Fact]
    public void A_catch_up_ends_without_its_sender_when_the_log_reaches_its_position()
    {
        OfferCatchUp();
        Exchange(2);
        DeliverLog();

        _target.Transfer.OnEntriesTaken();
        OfferCatchUp();
        _target.Sync();

        Assert.False(_target.Transfer.IsFetching);
        Assert.Empty(RowsOf(_target, 1));
    }

    [Fact]
    public void A_catch_up_stops_on_an_exhausted_disk_and_keeps_its_rows_for_the_next_one()
    {
        OfferCatchUp();
        Exchange(2);
        var arrived = RowsOf(_target, 1);

        _target.LeaveFree(0.4);
        Exchange(EnoughRounds);

        Assert.False(_target.Transfer.IsFetching);
        Assert.NotEmpty(arrived);
        Assert.Equal(arrived, RowsOf(_target, 1));
    }

    [Fact]
    public void A_replacement_stops_on_an_exhausted_disk_and_deletes_its_rows()
    {
        Fill(_target, 'x');
        OrderReplacement();
        Exchange(2);
        Assert.NotEmpty(RowsOf(_target, 1));

        _target.LeaveFree(0.4);
        Exchange(EnoughRounds);

        Assert.False(_target.Transfer.IsFetching);
        Assert.Empty(RowsOf(_target, 1));
        Assert.Equal(RowsOf(_source, 0), RowsOf(_target, 0));
    }

    [Fact]
    public void A_catch_up_does_not_count_on_rows_that_a_purge_is_about_to_delete()
    {
        OfferCatchUp();
        Exchange(2);
        _target.Transfer.StopCatchUp();
        var purge = new WriteSet();
        _target.Transfer.ClearSpare(purge);
        _target.Store.Write(purge);

        OfferCatchUp();
        Exchange(EnoughRounds);

        Assert.Equal(RowsOf(_source, 0), RowsOf(_target, 1));
    }

    private static void Fill(ReplicaParts replica, char letter)
    {
        for (var i = 0; i < 100; i++)
            replica.Put($"key{i}", new string(letter, 3_000));
        replica.StoreAll();
    }

    private static List<string> RowsOf(ReplicaParts replica, byte generation)
    {
        var keys = replica.Store.Keys.State(generation);
        var rows = replica.Disk.Scan(Table.State, keys.Of([]), keys.End);
        return [.. rows.Select(row => Convert.ToHexString([.. keys.Inner(row.Key), .. row.Value]))];
    }

    private void OfferCatchUp() => _target.Transfer.OnOffer(_source.Transfer.Senders.Offer(_target.Store.Records.Id));

    // The target does not hear that these entries are committed.
    private void DeliverLog()
    {
        var log = _target.Store.Log;
        var entries = _source.Store.Log.Slice(log.Last.Index + 1, _source.Store.Log.Last.Index, int.MaxValue);
        log.Offer(log.Last, log.LastHash, entries, _target.Store.CommitIndex, _ => { }, _ => { });
        _target.StoreAll();
    }

    private void OrderReplacement()
    {
        var order = new ReplacementOrder(Target: new("n2"), Source: new("n1"));
        _source.Transfer.OnReplacementOrder(order, _source.Store.Log.Last);
        _target.Transfer.OnReplacementOrder(order, _source.Store.Log.Last);
    }

    private void Exchange(int rounds)
    {
        for (var i = 0; i < rounds; i++)
        {
            _target.Sent<FetchState>().ForEach(_source.Transfer.Senders.OnFetch);
            _source.Sent<StateChunk>().ForEach(_target.Transfer.OnChunk);
            _target.Sync();
            _target.Received<StateReceived>().ForEach(_target.Transfer.OnReceived);
        }
    }
}
