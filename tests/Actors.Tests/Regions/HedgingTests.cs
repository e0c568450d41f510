using Actors.Regions;
using CsCheck;

namespace Actors.Tests.RegionsTests;

public sealed class HedgingTests
{
    [Fact]
    public void A_request_is_late_when_95_of_100_were_faster()
    {
        var hedging = new Hedging();
        Assert.Null(hedging.Delay);

        for (var i = 1; i <= 100; i++)
            hedging.Answered(TimeSpan.FromMilliseconds(i));

        Assert.Equal(TimeSpan.FromMilliseconds(95), hedging.Delay);
    }

    [Fact]
    public void Twenty_answers_allow_one_hedged_request()
    {
        var hedging = new Hedging();
        for (var i = 0; i < 20; i++)
            hedging.Answered(TimeSpan.Zero);

        Assert.True(hedging.TryHedge());
        Assert.False(hedging.TryHedge());
    }

    [Fact]
    public void At_most_one_request_in_twenty_is_hedged() => Gen.Bool.Array[0, 500].Sample(late =>
    {
        var (hedging, hedged) = (new Hedging(), 0);
        foreach (var isLate in late)
        {
            hedged += isLate && hedging.TryHedge() ? 1 : 0;
            hedging.Answered(TimeSpan.Zero);
        }

        return hedged <= late.Length / 20;
    });
}
