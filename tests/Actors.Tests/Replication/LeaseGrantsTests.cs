using Actors.Membership;
using Actors.Replication;

namespace Actors.Tests.ReplicationTests;

public sealed class LeaseGrantsTests
{
    private const long View = 10, Durable = 7;

    private static readonly MemberId Member = new(new NodeId("n2"), default, default);

    private readonly LeaseGrants _grants = new(duration: At(400));

    [Fact]
    public void A_member_that_is_left_out_gets_no_longer_lease_and_is_awaited_until_its_end()
    {
        _grants.BeginEpoch(At(0));
        Assert.Equal(At(1_000), _grants.Vouch(Member, At(1_000)));

        _grants.OnViews([Member]);

        Assert.Equal(At(1_000), _grants.Vouch(Member, At(1_200)));
        Assert.Equal(Durable, _grants.HeldByLeaving(View, _ => Durable, now: At(1_399)));
        Assert.Equal(long.MaxValue, _grants.HeldByLeaving(View, _ => Durable, now: At(1_400)));
    }

    [Fact]
    public void A_new_primary_counts_from_its_election_unless_the_member_has_the_view()
    {
        _grants.BeginEpoch(At(5_000));
        _grants.OnViews([Member]);

        Assert.Equal(Durable, _grants.HeldByLeaving(View, _ => Durable, now: At(5_399)));
        Assert.Equal(long.MaxValue, _grants.HeldByLeaving(View, _ => View, now: At(5_001)));
    }

    private static TimeSpan At(int milliseconds) => TimeSpan.FromMilliseconds(milliseconds);
}
