using Actors.Node.Kubernetes;

namespace Actors.Node.Tests.Kubernetes;

/// <summary>A pod is written as its release, old or new, and its troubles.</summary>
public sealed class ReplacementPolicyTests
{
    [Theory]
    [InlineData("old, old, old", "shop-2")]
    [InlineData("old, old, new", "shop-1")]
    [InlineData("old, old, old needed", "shop-1")]
    [InlineData("old unready, old, old", "shop-0")]
    public void One_running_pod_is_replaced_at_a_time_and_one_that_does_not_serve_first(string pods, string expected) =>
        Assert.Equal(expected, Decide(pods));

    [Theory]
    [InlineData("old needed, old needed, old needed", "waits until shop-2 can stop: a group needs it")]
    [InlineData("old unready needed, new, new", "waits until shop-0 can stop: a group needs it")]
    [InlineData("old, old, old terminating", "waits for shop-2 to end")]
    [InlineData("old, old", "waits for 3 pods, and Kubernetes has made 2")]
    [InlineData("old, old, new unready", "waits for shop-2 to serve: it lags")]
    [InlineData("new stopped, old, old", "waits for shop-0 to serve: it does not run")]
    [InlineData("new, new, new unready", "waits for shop-2 to serve: it lags")]
    public void A_roll_out_waits_and_says_for_what(string pods, string expected) => Assert.Equal(expected, Decide(pods));

    [Theory]
    [InlineData("old stopped, old stopped, old stopped", "shop-0, shop-1, shop-2")]
    [InlineData("old stopped, old stopped, new unready", "shop-0, shop-1")]
    [InlineData("old unready, old unready, new unready", "shop-1")]
    [InlineData("new early stopped restarted, old stopped, old stopped", "shop-1, shop-2")]
    public void A_rollback_does_not_wait_for_a_pod_that_needs_the_others(string pods, string expected) =>
        Assert.Equal(expected, Decide(pods));

    [Fact]
    public void An_old_pod_that_restarts_does_not_get_a_release_that_crashes() =>
        Assert.Equal("waits for shop-2 to serve: it does not run", Decide("old unready, old stopped, new stopped restarted"));

    [Fact]
    public void While_another_job_may_still_delete_its_chosen_pod_no_other_one_stops()
    {
        Assert.Equal("shop-0", Decide("old, old, old", chosen: "uid-0"));
        Assert.Equal("waits until shop-0 can stop: a group needs it", Decide("old needed, old, old", chosen: "uid-0"));
    }

    [Theory]
    [InlineData("new, new, new")]
    [InlineData("new, new, new, old, new stopped")]
    public void A_roll_out_is_complete_when_the_pods_that_stay_are_new_and_serve(string pods) => Assert.Null(Decide(pods));

    private static string? Decide(string pods, string chosen = "")
    {
        var next = ReplacementPolicy.Decide([.. pods.Split(", ").Select((words, ordinal) => PodOf(ordinal, words.Split(' ')))], 3, chosen);
        return next.Pods.Count > 0 ? string.Join(", ", next.Pods.Select(pod => pod.Name)) : next.Wait;
    }

    private static Pod PodOf(int ordinal, string[] words)
    {
        var whyNotRunning = words.Contains("stopped") ? "it does not run" : null;
        var age = words.Contains("early") ? 2 : words.Count(word => word == "old");
        return new Pod($"shop-{ordinal}")
        {
            Uid = $"uid-{ordinal}",
            Created = DateTimeOffset.UnixEpoch.AddHours(-age),
            IsOutdated = words.Contains("old"),
            IsTerminating = words.Contains("terminating"),
            HasRestarted = words.Contains("restarted"),
            Answers = whyNotRunning is null,
            WhyNotRunning = whyNotRunning,
            WhyNotServing = words.Contains("unready") ? "it lags" : whyNotRunning,
            WhyNeeded = words.Contains("needed") ? "a group needs it" : whyNotRunning,
        };
    }
}
