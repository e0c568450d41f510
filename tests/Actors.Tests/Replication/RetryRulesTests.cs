using Actors.Replication;

namespace Actors.Tests.ReplicationTests;

public sealed class RetryRulesTests
{
    private static readonly Outcome[] Failures = [.. Enum.GetValues<Outcome>().Where(outcome => outcome is not Outcome.Ok)];

    [Fact]
    public void Each_failure_is_either_permanent_or_may_be_retried_with_a_token() =>
        Assert.All(Failures, outcome => Assert.NotEqual(outcome.IsPermanentFailure(), outcome.MayRetry(isIdempotent: true)));

    [Fact]
    public void Without_a_token_only_a_request_that_changed_nothing_may_be_retried() => Assert.All(
        Enum.GetValues<Outcome>().Where(outcome => outcome.MayRetry(isIdempotent: false)),
        outcome => Assert.True(outcome.IsNotApplied()));

    [Fact, Trait("Part", "checks")]
    public void The_manual_gives_the_same_advice()
    {
        var rows = ManualPage.Read("docs/develop/embedding.md").Split('\n').Where(line => line.StartsWith('|')).ToList();

        // The client of a keyspace handles Elsewhere itself.
        Assert.All(Failures.Where(outcome => outcome is not Outcome.Elsewhere), outcome =>
        {
            var advice = rows.Single(row => row.Contains($"`{outcome}`", StringComparison.Ordinal));
            var saysRetry = advice.Contains("Try again", StringComparison.Ordinal);
            var saysRetryWithToken = advice.Contains("idempotency token", StringComparison.Ordinal);

            Assert.Equal(saysRetry, outcome.MayRetry(isIdempotent: false));
            Assert.Equal(saysRetry || saysRetryWithToken, outcome.MayRetry(isIdempotent: true));
        });
    }
}
