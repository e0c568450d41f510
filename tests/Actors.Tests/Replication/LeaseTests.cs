using Actors.Timing;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.ReplicationTests;

public sealed class LeaseTests
{
    private readonly Lease _lease = new(Ms(320));

    [Fact]
    public void A_lease_counts_from_the_sending_of_the_message_that_was_answered()
    {
        _lease.Sending(1, Ms(1000));
        Assert.False(_lease.Holds(answered: 0, Ms(1000)));
        Assert.True(_lease.Holds(answered: 1, Ms(1319)));
        Assert.False(_lease.Holds(answered: 1, Ms(1320)));
    }

    [Fact]
    public void Messages_sent_at_almost_the_same_time_count_from_the_first_of_them()
    {
        _lease.Sending(1, Ms(1000));
        _lease.Sending(2, Ms(1009));
        _lease.Sending(3, Ms(1010));
        Assert.False(_lease.Holds(answered: 2, Ms(1320)));
        Assert.True(_lease.Holds(answered: 3, Ms(1329)));
    }

    [Fact]
    public void A_lease_ends_when_the_answers_behind_it_no_longer_count()
    {
        _lease.Sending(1, Ms(1000));
        _lease.Sending(2, Ms(1100));
        Assert.True(_lease.Holds(answered: 2, Ms(1400)));
        Assert.False(_lease.Holds(answered: 1, Ms(1200)));      // the quorum has changed
    }

    [Fact]
    public void A_primary_that_needs_no_other_member_has_a_lease_until_it_gives_it_up()
    {
        Assert.True(_lease.Holds(long.MaxValue, Ms(5)));
        _lease.Surrender();
        Assert.False(_lease.Holds(long.MaxValue, Ms(5)));
    }

    [Fact]
    public void A_lease_that_was_given_up_never_comes_back()
    {
        _lease.Sending(1, Ms(0));
        _lease.Surrender();
        _lease.Sending(2, Ms(100));
        Assert.False(_lease.Holds(2, Ms(101)));
    }

    [Fact]
    public void A_promise_outlives_the_lease_by_the_drift() => Assert.Equal(Ms(330), Lease.PromiseFor(Ms(300), 0.1));
}
