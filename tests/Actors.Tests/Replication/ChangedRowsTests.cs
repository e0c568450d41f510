using Actors.Replication;
using CsCheck;

namespace Actors.Tests.ReplicationTests;

public sealed class ChangedRowsTests
{
    [Fact, Gate]
    public void A_scan_shows_the_rows_of_its_moment_whatever_is_changed_or_sorted_later() =>
        Gen.Select(Gen.Int[0, 9], Gen.Byte[0, 30], Gen.Byte[0, 30]).Array[1, 400].Sample(steps =>
        {
            var (rows, model) = (new ChangedRows(), new SortedDictionary<byte, byte?>());
            var scans = new List<(List<(byte, byte?)> Expected, IEnumerable<(byte, byte?)> Unread)>();
            foreach (var (verb, a, b) in steps)
            {
                if (verb == 0)
                {
                    Assert.Equal(model.Remove(a), rows.Forget([a], out _));
                }
                else if (verb < 4)
                {
                    rows.Set([a], verb == 1 ? null : [b], out _);
                    model[a] = verb == 1 ? null : b;
                }

                var expected = model.Where(row => row.Key >= a && row.Key < b).Select(row => (row.Key, row.Value));
                scans.Add(([.. expected], rows.Between([a], [b]).Select(row => (row.Key[0], row.Value?[0]))));
            }

            scans.ForEach(scan => Assert.Equal(scan.Expected, scan.Unread));
        });

    [Fact]
    public void Scans_between_writes_walk_a_small_part_of_a_large_batch()
    {
        const int Count = 20_000;
        var rows = new ChangedRows();
        for (var i = 0; i < Count; i++)
        {
            var key = BitConverter.GetBytes(i);
            rows.Set(key, key, out _);
            Assert.Equal(key, rows.Between(key, [.. key, 0]).Single().Value);
        }

        Assert.InRange(rows.Steps / Count, 1, Count / 100);
    }
}
