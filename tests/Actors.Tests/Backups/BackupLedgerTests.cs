using Actors.Backups;
using Actors.Clustering;
using Actors.TestKit;

namespace Actors.Tests.BackupTests;

public sealed class BackupLedgerTests
{
    [Theory, Seeds(20)]
    public void Each_twin_has_its_own_backups_and_the_common_ones_but_none_of_the_other(int seed)
    {
        var random = new SeededRandom(seed);
        var (cloned, common) = Continue(new([]), random.Next(50), () => random.Next(5));
        var (original, ofOriginal) = Continue(cloned, 1 + random.Next(50), () => random.Next(8));
        var (twin, ofTwin) = Continue(cloned, 1 + random.Next(50), () => 8 + random.Next(3));

        Assert.All(common, serial => Assert.True(original.Has(serial) && twin.Has(serial)));
        Assert.All(ofOriginal, serial => Assert.True(original.Has(serial) && !twin.Has(serial)));
        Assert.All(ofTwin, serial => Assert.True(!original.Has(serial) && twin.Has(serial)));
    }

    [Fact, Gate]
    public void The_ledger_of_thousands_of_restarts_fits_a_message_and_has_all_backups()
    {
        var (ledger, serials) = Continue(new([]), 3 * BackupLedger.MostWriters, new SeededRandom(1).Next);

        Assert.All(serials, serial => Assert.True(ledger.Has(serial)));
        Assert.Equal(2, RootRow.Batch([ledger.ToRow(), ledger.ToRow()]).Count);
    }

    [Theory, Seeds(20)]
    public void An_id_gives_its_serial_back_and_a_legacy_id_has_none(int seed)
    {
        var random = new SeededRandom(seed);
        var (legacy, serial) = (Manifest.IdOf(SimClock.Start, random.Next()), new BackupSerial(random.Next(), random.NextInt64()));

        Assert.Equal(serial, BackupSerial.In($"{legacy}-{serial}"));
        Assert.Null(BackupSerial.In(legacy));
        Assert.Null(BackupSerial.In($"{legacy}-{serial}f"));
    }

    private static (BackupLedger Ledger, List<BackupSerial> Serials) Continue(BackupLedger ledger, int backups, Func<int> writer)
    {
        var serials = new List<BackupSerial>();
        while (serials.Count < backups)
        {
            serials.Add(ledger.NextOf(writer()));
            ledger = ledger.With(serials[^1]);
        }

        return (ledger, serials);
    }
}
