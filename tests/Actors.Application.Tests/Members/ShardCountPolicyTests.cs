using Actors.Hosting.Monitoring;
using Actors.Persistence.Members;

namespace Actors.Application.Tests;

public sealed class ShardCountPolicyTests
{
    private static readonly ProgramReport Starting = ProgramOf(50, isAdmitted: false);
    private static readonly Peer Silent = new("n3", Program: null) { HasAnswered = false };

    [Fact]
    public void An_admitted_member_with_the_same_number_admits_at_once_although_another_is_silent() => Assert.Null(
        ShardCountPolicy.Obstacle(Starting, [new Peer("n2", ProgramOf(50, isAdmitted: true)), Silent], isUp: false, TimeSpan.Zero));

    [Fact]
    public void A_silent_member_holds_a_new_entity_up_until_it_is_unreachable_or_the_time_is_over()
    {
        Assert.Contains("n3", ShardCountPolicy.Obstacle(Starting, [Silent], isUp: true, TimeSpan.Zero));
        Assert.Null(ShardCountPolicy.Obstacle(Starting, [Silent with { IsReachable = false }], isUp: true, TimeSpan.Zero));
        Assert.Null(ShardCountPolicy.Obstacle(Starting, [Silent], isUp: false, ShardCountPolicy.Timeout));
    }

    [Fact]
    public void Neither_a_member_without_a_number_nor_a_dead_one_refuses()
    {
        Peer[] peers = [new("n2", Program: null), new("n3", ProgramOf(100, isAdmitted: true)) { IsReachable = false }];

        Assert.Null(ShardCountPolicy.Refusal(Starting, peers));
        Assert.Null(ShardCountPolicy.Obstacle(Starting, peers, isUp: true, TimeSpan.Zero));
    }

    [Fact]
    public void Of_two_admitted_members_that_had_not_heard_each_other_the_younger_ends()
    {
        var (own, other) = (ProgramOf(50, isAdmitted: true), new Peer("n2", ProgramOf(100, isAdmitted: true)));

        Assert.Null(ShardCountPolicy.Refusal(own, [other]));
        Assert.Contains("has 50 shards here, but 100 on n2", ShardCountPolicy.Refusal(own, [other with { IsOlder = true }]));
    }

    [Fact]
    public void In_any_order_of_answers_exactly_those_with_the_number_of_the_oldest_are_admitted()
    {
        const int Count = 4;
        for (var seed = 0; seed < 50; seed++)
        {
            var random = new Random(seed);
            var programs = Enumerable.Range(0, Count).Select(_ => ProgramOf(random.Next(1, 4), isAdmitted: false)).ToArray();
            var heard = new ProgramReport?[Count, Count];
            HashSet<int> refused = [];
            while (programs.Count(program => program.IsAdmitted) + refused.Count < Count)
            {
                var (self, asked) = (random.Next(Count), random.Next(Count));
                heard[self, asked] = programs[asked];
                var peers = Enumerable.Range(0, Count).Except([self, .. refused])
                    .Select(i => new Peer($"n{i}", heard[self, i]) { HasAnswered = heard[self, i] is not null, IsOlder = i < self })
                    .ToList();
                if (refused.Contains(self) || ShardCountPolicy.Refusal(programs[self], peers) is not null)
                    refused.Add(self);
                else if (ShardCountPolicy.Obstacle(programs[self], peers, isUp: true, TimeSpan.Zero) is null)
                    programs[self] = programs[self] with { IsAdmitted = true };
            }

            Assert.All(programs, program => Assert.Equal(program.Entities[0] == programs[0].Entities[0], program.IsAdmitted));
        }
    }

    private static ProgramReport ProgramOf(int shards, bool isAdmitted) =>
        new("shop", "1.0.0", TypeNames: [], [new EntityReport("carts", shards, Coordinator: null)], isAdmitted);
}
