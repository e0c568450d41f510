using Actors.Backups;
using Actors.Clustering;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Swarms;
using Actors.Tests.TypedTests;
using Actors.Typed;
using Actors.Wire;
using static Actors.Testing.StoredBytes;

namespace Actors.Tests.Api;

/// <summary>The bytes that a restore leaves in the root and in its groups.</summary>
[Trait("Part", "checks")]
public sealed class StoredRestoreRecordsTests
{
    [Fact]
    public async Task The_records_of_a_restore_are_the_approved_ones()
    {
        var group = new AppliedGroup(new Mailer()) { Step = TimeSpan.FromDays(10_000) };
        group.RaiseLevel(1, GroupLevel.EffectJumps);
        group.AcceptLoss();
        await new TypedGroup<string, long>(group).SubmitAsync("mail");
        var plan = new BackupPlan { RestoreFrom = new SimBucket().Direct, Restore = new() { Time = DateTimeOffset.UnixEpoch } };

        Require("StoredRestoreRecords",
        [
            Line("restore", new RestoreRecord("restore/a", RestorePhase.Ending, "b", 5) { IsIrreversible = true }.ToRow().Value),
            Line("mapped restore", new RestoreRecord("restore/a", RestorePhase.Ending, "b", 5) { Fingerprint = 7 }.ToRow().Value),
            Line("copy", new RestoredCopy("c", IsKeyspace: true, 2, "restore/a", "d").ToRow().Value),
            Line("plan", new RestorePlan(5, 6) { Replaces = true }.WithTargets(["orders"]).ToOperation().Encode()),
            Line("facts at level 4", FactsAt(GroupLevel.Backups)),
            Line("facts at level 5", FactsAt(GroupLevel.RestorePlans)),
            .. group.State.Select(pair => Pair("effect after a jump", pair)),
            Line("review of tokens", new TokenReview(5, 6, [7], [8]).ToOperation().Encode()),
            Line("parent", ParentRecord.RowOf(new TimelineParent("a", "b", "c")).Value),
            Line("order", RestoreOrder.RowOf(plan, new Manifest("b", "a", DateTimeOffset.UnixEpoch, Generation: 1, KeyId: "")).Value),
        ]);
    }

    [Fact]
    public void The_released_record_of_a_restore_is_read()
    {
        var record = new RestoreRecord("restore/a", RestorePhase.Filling, "b", 5);
        var released = new RootRow(record.Key, record.ToRow().Value[..^1], Version: 1, Sequence: 1);

        Assert.Equal(record, RestoreRecord.In(RootCopy.Empty.With(RootPage.Of(0, [released], 1)), record.Key));
    }

    private static byte[] FactsAt(int level)
    {
        var w = new ByteWriter();
        new StateFacts("m", 1, IsEmpty: true, SavesKeys: true, null) { Level = level }.Write(w);
        return w.ToArray();
    }
}
