using System.Globalization;
using Actors.Backups;
using CsCheck;

namespace Actors.Tests.BackupTests;

/// <summary>The times that an operator writes, and those that the commands show.</summary>
public sealed class PointTimeTests
{
    private static readonly DateTimeOffset Start = new(2027, 1, 31, 14, 6, 0, TimeSpan.Zero);

    private static readonly Gen<DateTimeOffset> Times = Gen.Long[0, 1L << 40].Select(milliseconds => Start.AddMilliseconds(milliseconds));

    [Theory]
    [InlineData("2027-01-31T14:06Z")]
    [InlineData("2027-01-31 14:06:00Z")]
    [InlineData(" 2027-01-31t14:06:00.000z ")]
    [InlineData("2027-01-31 14:06 UTC")]
    [InlineData("2027-01-31T15:06+01:00")]
    [InlineData("2027-01-31 15:06:00+01")]
    [InlineData("2027-01-31 8:36:00 -0530")]
    [InlineData("2027-01-31T14:06:00.000000000+00:00")]
    public void A_time_with_a_zone_is_read(string text) => Assert.Equal(Start, PointTime.Parse(text));

    [Theory]
    [InlineData("2027-01-31T14:06")]
    [InlineData("2027-01-31 14:06 CET")]
    [InlineData("2027-01-31")]
    [InlineData("14:06Z")]
    [InlineData("01/02/2027 14:06Z")]
    [InlineData("2027-02-30T14:06Z")]
    [InlineData("2027-01-31T14:06+15")]
    [InlineData("0001-01-01T00:00+01")]
    public void Nothing_is_guessed(string text) => Assert.Null(PointTime.Parse(text));

    [Fact]
    public void A_time_keeps_its_moment_in_each_zone() => Times.Select(Gen.Int[-14 * 60, 14 * 60]).Sample((time, minutes) =>
        PointTime.Parse(time.ToOffset(TimeSpan.FromMinutes(minutes)).ToString("O", CultureInfo.InvariantCulture)) == time);

    [Fact]
    public void The_shown_time_includes_its_point_and_is_less_than_a_second_later() => Times.Sample(time =>
        PointTime.Parse(PointTime.Text(time)) - PointTime.OfId(Manifest.IdOf(time, 0xffff)) is { Ticks: >= 0, TotalSeconds: < 1 });

    [Fact]
    public void The_spans_have_each_point_once_and_end_at_long_pauses() => Gen.Int[1, 200].Array[1, 5].Sample(lengths =>
    {
        var runs = lengths.Select((count, day) => Enumerable.Range(0, count + 2).Select(minute => Start.AddDays(day).AddMinutes(minute)));

        var spans = BackupSpan.Of("cluster", runs.SelectMany(run => run).Reverse(), bad: []);

        Assert.Equal(runs.Select(run => new BackupSpan("cluster", run.First(), run.Last(), run.Count())), spans);
    });
}
