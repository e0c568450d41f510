using Actors.Backups;
using CsCheck;

namespace Actors.Tests.BackupTests;

/// <summary>What the ids of points alone tell about their order and their dates.</summary>
public sealed class PointOrderTests
{
    private static readonly DateTimeOffset Start = new(2027, 1, 31, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void The_order_of_points_does_not_depend_on_their_dates() =>
        Gen.Select(Gen.Bool, Gen.Int[-10_000, 10_000]).List[0, 40].Sample(steps =>
        {
            var points = PointsOf([(true, 0), (false, 1), .. steps]);

            Assert.Equal(points, PointOrder.Sort(Enumerable.Reverse(points)));
        });

    [Fact]
    public void A_short_time_with_clocks_ahead_or_behind_has_exactly_its_points_marked() =>
        Gen.Select(Gen.Int[2, 300], Gen.Int[1, 20], Gen.Int[1, 300], Gen.Int[60, 500], Gen.Bool).Sample(drawn =>
        {
            var (before, during, after, error, isAhead) = drawn;
            var wrong = Enumerable.Range(before, during).ToList();
            var shift = isAhead ? error : -error;
            var points = PointsOf(Enumerable.Range(0, before + during + after).Select(i => (i == 0, wrong.Contains(i) ? i + shift : i)));

            var found = new WrongDates(points);

            Assert.Equal(wrong, found.Points.Select(point => points.IndexOf(point)).Order());
            Assert.DoesNotContain(points, point => found.IsInDoubt(point.Time));
        });

    private static List<StoredPoint> PointsOf(IEnumerable<(bool IsFull, int Minute)> steps)
    {
        List<StoredPoint> points = [];
        var fulls = 0;
        var chain = new ChainFolder("cluster", Base: "");
        foreach (var (isFull, minute) in steps)
        {
            var date = Manifest.IdOf(Start.AddMinutes(minute), random: 1);
            var increments = points.Count - fulls;
            if (isFull)
                chain = chain with { Base = $"{date}{PointOrder.DigitsFor(increments)}-{new BackupSerial(1, ++fulls)}" };
            points.Add(chain.PointOf(isFull ? chain.Base : $"{date}-{new BackupSerial(1, increments + 1)}{BackupSerial.IncrementSuffix}"));
        }

        return points;
    }
}
