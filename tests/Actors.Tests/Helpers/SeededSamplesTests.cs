using System.Text.RegularExpressions;
using CsCheck;

namespace Actors.Tests;

public sealed class SeededSamplesTests
{
    [Fact]
    public async Task Each_run_of_a_property_gets_the_same_distinct_values()
    {
        List<Guid> first = [], second = [];

        Gen.Guid.Sample(first.Add, iter: 50);
        await Gen.Guid.SampleAsync(value => Task.Run(() => second.Add(value)), iter: 50);

        Assert.Equal(first, second);
        Assert.Equal(50, first.Distinct().Count());
    }

    [Fact]
    public async Task A_property_that_returns_false_fails()
    {
        var pairs = Gen.Select(Gen.Int, Gen.Int);

        Assert.Throws<CsCheckException>(() => pairs.Sample((left, right) => left <= right));
        await Assert.ThrowsAsync<CsCheckException>(() => pairs.SampleAsync((left, right) => Task.FromResult(left <= right)));
    }

    [Fact]
    public void A_failure_names_a_seed_that_gives_a_failing_value()
    {
        var failure = Assert.Throws<CsCheckException>(() => Gen.Int[0, 999].Sample(number => number % 10 != 7));

        var seed = Regex.Match(failure.Message, "\"(.+?)\"").Groups[1].Value;
        Assert.Equal(7, Gen.Int[0, 999].Generate(PCG.Parse(seed), min: null, out _) % 10);
    }
}
