using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using static Actors.Testing.StoredBytes;

namespace Actors.Tests.Api;

/// <summary>The bytes of the root, and of what a data folder keeps about its cluster.</summary>
[Trait("Part", "checks")]
public sealed class StoredRootRecordsTests
{
    [Fact]
    public async Task The_records_of_the_root_are_the_approved_ones()
    {
        NodeId[] nodes = [new("n1"), new("n2")];
        var card = new NodeCard(nodes[0], new Incarnation(7), 8, "host:1") { Zone = "eu/a", Tags = ["ssd"], Keyspaces = [("k", true)] };
        var first = Beginnings.FirstEntry([card], CommitRule.All, new GroupLimits(1, 2, 3, 4), new Epoch(1), DateTimeOffset.UnixEpoch);
        var place = new PlaceRecord(new GroupId("g"), GroupOrigin.Begun, first) { Tickets = [9], Epoch = new Epoch(2), Left = [nodes[1]] };
        var command = RootMachine.Write(0,
        [
            new ClusterRecord(1, 2, true).ToRow(),
            new NodeRecord(card, NodeState.Draining) { IsDead = true, Told = 1, Former = [new Incarnation(6)] }.ToRow(),
            (place with { LostAt = new Epoch(3), Placing = Placing.Copies, Copies = 3, Chosen = nodes[1] }).ToRow(),
            new RootRow(NodeRecord.TombstoneOf(card.Incarnation), []),
        ]);
        var root = new AppliedGroup(new RootMachine(() => { }));
        await root.TrySubmitAsync(command);

        Require("StoredRootRecords",
        [
            Line("command", command),
            .. root.State.Select(pair => Pair("state", pair)),
            Line("identity", RootFields.Encode(new ClusterIdentity(5, [nodes[0]], [nodes[1]], first).Write)),
            Line("edge", RootFields.Encode((card with { IsEdge = true, EdgeAddresses = "{}" }).Write)),
            Line("awaited", RootFields.Encode(new Awaited([nodes[0]], [nodes[1]], false).Write)),
        ]);
    }

    [Fact]
    public void The_records_of_backups_keep_their_layout()
    {
        var record = new BackupRecord { Holder = 7, Node = new NodeId("n1"), Work = "a backup", LastGoodId = "2", AdoptedThrough = "1" };
        var ledger = new BackupLedger([new(Writer: 5, Number: 9)], Forgotten: 3, Twin: "twin");
        var increments = record with { Base = "3", BaseCut = 4, FirstPointTime = DateTimeOffset.UnixEpoch, NeedsBase = true };

        Require("StoredBackupRecords",
        [
            Line(BackupRecord.Key, record.ToRow().Value),
            Line(BackupLedger.Key, ledger.ToRow().Value),
            Line(BackupRecord.IncrementsKey, increments.ToRow().Value),
        ]);
    }
}
