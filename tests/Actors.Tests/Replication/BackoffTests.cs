using System.Numerics;
using Actors.Timing;
using CsCheck;

namespace Actors.Tests.ReplicationTests;

public sealed class BackoffTests
{
    /// <summary>Durations of every magnitude, from zero to the largest.</summary>
    private static readonly Gen<TimeSpan> Durations = Gen.OneOf(Gen.Long[0, long.MaxValue], Gen.Const(long.MaxValue))
        .Select(Gen.Int[0, 63], (ticks, shift) => TimeSpan.FromTicks(ticks >> shift));

    private static readonly Gen<Backoff> Backoffs = Durations.Select(Durations, (first, longest) => new Backoff(first, longest));

    [Theory]
    [InlineData(int.MinValue, 2)]
    [InlineData(0, 2)]
    [InlineData(1, 4)]
    [InlineData(4, 32)]
    [InlineData(5, 50)]
    [InlineData(64, 50)]
    [InlineData(int.MaxValue, 50)]
    public void The_pause_doubles_with_each_retry_up_to_the_limit(int retries, int seconds)
    {
        var backoff = new Backoff(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(50));

        Assert.Equal(TimeSpan.FromSeconds(seconds), backoff.PauseAfter(retries));
    }

    [Fact]
    public void No_pause_is_rounded_or_overflows() => Backoffs.Select(Gen.Int[0, 130]).Sample((backoff, retries) =>
    {
        var exact = BigInteger.Min(backoff.First.Ticks * BigInteger.Pow(2, retries), backoff.Longest.Ticks);

        Assert.Equal((long)exact, backoff.PauseAfter(retries).Ticks);
    }, iter: 10_000);

    [Fact]
    public void Keeping_the_last_pause_gives_the_same_pauses_as_counting_retries() => Backoffs.Sample(backoff =>
    {
        var pause = TimeSpan.Zero;
        for (var retries = 0; retries < 70; retries++)
        {
            pause = backoff.Next(pause);
            Assert.Equal(backoff.PauseAfter(retries), pause);
        }
    }, iter: 1_000);
}
